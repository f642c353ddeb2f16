package sfo.ops.volume.qemu.provisioning;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.ExistingDisk;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.disk.DiskSamples;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.fs.ExistingPool;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.PoolLabel;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.qemu.commands.BackingProtection;
import sfo.ops.volume.qemu.commands.OlderCopy;
import sfo.ops.volume.qemu.commands.QemuLink;
import sfo.ops.volume.qemu.commands.Records;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.FrontEndNeeds;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.VoteHold;
import sfo.ops.volume.qemu.rules.ProvisioningRules;
import sfo.ops.volume.qemu.rules.ProvisioningRules.Step;
import sfo.ops.volume.state.MarkerFile;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * Creates, enlarges and removes the backing storage and the record of one volume, as {@link ProvisioningRules} decides.
 */
public record Provisioning(
        Exec exec,
        Zfs zfs,
        FrontEndNeeds needs,
        RecordFile file,
        Path folder,
        CoreDaemon core,
        FrontEnd front,
        VoteHold vote,
        DiskErrors errors,
        QemuDisk local,
        Records records,
        BackingProtection protection,
        QemuLink link,
        Function<Volume, OlderCopy> older) {
    /** Keeps the backing from being formatted or deleted. */
    private MarkerFile keeping() {
        return new MarkerFile(file.sibling("keep"), "The agent did not create this volume's data.");
    }

    private ProvisioningRules rules(Volume volume) throws HostException {
        MirrorRecord fresh = MirrorRecord.fresh(file.group, volume).as(Role.IDLE, Sync.NEW, RecordStamps.now());
        return new ProvisioningRules(
                file.record(), fresh, core.running(), front.running(), keeping().isSet());
    }

    private boolean isIntact(Volume volume, Call call) throws HostException {
        return file.record().isPresent() && local.guard(volume).fault(call).isEmpty();
    }

    /** See {@code Mirror.checkBacking}. */
    public void check(Volume volume, boolean wipe, Call call) throws HostException {
        needCreatable(volume, call);
        execute(rules(volume).check(isIntact(volume, call), wipe), volume, call);
    }

    public void wipe(Volume volume, Call call) throws HostException {
        execute(rules(volume).wipe(isIntact(volume, call)), volume, call);
    }

    public void create(Volume volume, Call call) throws HostException {
        needCreatable(volume, call);
        boolean intact = isIntact(volume, call);
        ProvisioningRules rules = rules(volume);
        execute(rules.create(intact), volume, call);
        if (!intact) {
            try {
                execute(rules.allocate(Files.notExists(local.backing(volume).path())), volume, call);
            } catch (HostException e) {
                execute(rules.onAllocationFailed(), volume, call);
                throw e;
            }
        }
    }

    public void recover(Volume volume, Call call) throws HostException {
        checkRecoverable(volume, call);
        execute(rules(volume).recover(local.appliance()), volume, call);
    }

    public void checkRecoverable(Volume volume, Call call) throws HostException {
        if (file.record().isPresent()) {
            local.guard(volume).verify(call);
        } else {
            needUsable(local.backing(volume));
            local.guard(volume).needVolume(call);
        }
    }

    public void format(Volume volume, Call call) throws HostException {
        file.need();
        execute(rules(volume).format(local.backing(volume).path().toString()), volume, call);
    }

    public void checkGrowth(Volume volume, Call call) throws HostException {
        long current = file.need().volume().bytes();
        local.guard(volume.withBytes(current)).verify(call);
        Backing backing = local.backing(volume);
        if (backing.isDevice()) {
            backing.needLargeEnough();
            return;
        }
        Io.TYPED.run("cannot determine the free space for " + backing.path(), () -> {
            long free = Files.getFileStore(backing.path()).getUsableSpace();
            if (free < volume.bytes() - current) {
                throw new HostException(backing.path() + " needs " + ((volume.bytes() - current) >> 20)
                        + " MiB more, but its file system has " + (free >> 20) + " MiB free");
            }
        });
    }

    /** @param prepared the size to which the backing was last enlarged, or 0 */
    public void enlarge(Volume volume, long prepared, Call call) throws HostException {
        long current = file.need().volume().bytes();
        local.guard(volume.withBytes(current)).verify(call);
        Backing backing = local.backing(volume);
        long from = CoreDaemon.inWholeSectors(Math.max(current, prepared));
        Decision<Step> decision = rules(volume)
                .enlarge(backing.isDevice(), local.reservation(volume).isHeld(), from);
        protection.write(backing, call, () -> records.execute(decision, step -> run(step, volume, from, call)));
    }

    public void destroy(Volume volume, Call call) throws HostException {
        ProvisioningRules rules = rules(volume);
        execute(rules.destroy(!rules.isServed() && !rules.kept() && isIntact(volume, call)), volume, call);
    }

    // --- Existing data

    public ExistingData inspect(Path fstab, Path device, Claim claim, Call call) throws HostException {
        Optional<Volume> resumed = interrupted(device, call);
        if (core.running() || front.running()) {
            Volume volume = resumed.orElseThrow(() -> new HostException("an earlier volume named " + file.volume
                    + " is still open on this appliance with other backing storage; choose another name"));
            Optional<PoolLabel> label = volume.hasPool() ? PoolLabel.read(zfs, device, call) : Optional.empty();
            return new ExistingData(
                    volume.bytes(),
                    volume.fileSystem(),
                    label.map(pool -> new ExistingData.Pool(pool.name(), pool.onDevice())));
        }
        local.needNoOtherVolume(device);
        protection.unlock(device, call);
        // Put the temporary mount point beside the volume's directory, not inside it. That directory may not exist yet,
        // and must not be left behind if the device is refused.
        Path probe = folder.resolveSibling(folder.getFileName() + "@probe");
        // Remove any mount that a killed agent has left.
        Mounts.unmount(exec, probe, call);
        ExistingData found =
                new ExistingDisk(exec, zfs, fstab, device).inspect(file.group, claim, resumed.isPresent(), probe, call);
        if (found.pool().isPresent()) {
            zfs.refuseTaken(file.group + "." + file.volume, "", call);
        }
        needs.needFrontEnd(found.pool().isPresent());
        return found;
    }

    /** The volume that an interrupted creation on this device has recorded, if any. */
    private Optional<Volume> interrupted(Path device, Call call) throws HostException {
        return file.record()
                .map(MirrorRecord::volume)
                .filter(volume -> keeping().isSet()
                        && local.backing(volume).path().equals(device)
                        && local.guard(volume).fault(call).isEmpty());
    }

    public void keep(Path fstab, Volume volume, Claim claim, Call call) throws HostException {
        Path device = local.backing(volume).path();
        ExistingData found = inspect(fstab, device, claim, call);
        if (found.bytes() != volume.bytes() || found.fileSystem() != volume.fileSystem()) {
            throw new HostException(device + " has changed since it was inspected; repeat the command");
        }
        execute(rules(volume).adopt(), volume, call);
    }

    public List<String> preparePool(Volume volume, Claim claim, Call call) throws HostException {
        List<String> notes =
                new ExistingPool(zfs, front.disk(), folder.resolve("import")).prepare(file.group, volume, claim, call);
        local.guard(volume).record(call);
        return notes;
    }

    public void abandon(Volume volume, Call call) throws HostException {
        if (keeping().isSet()) {
            destroy(volume, call);
        }
    }

    // --- The steps

    private void execute(Decision<Step> decision, Volume volume, Call call) throws HostException {
        records.execute(decision, step -> run(step, volume, volume.bytes(), call));
    }

    /** @param from where the new part of the backing begins */
    private void run(Step step, Volume volume, long from, Call call) throws HostException {
        Backing backing = local.backing(volume);
        switch (step) {
            case CHECK_USABLE -> needUsable(backing);
            case CHECK_EMPTY -> needEmpty(volume, call);
            case ERASE -> erase(backing, call);
            case FORMAT -> makeFileSystem(backing, call);
            case STOP_CORE -> {
                protection.stopWatching();
                core.end(call);
            }
            case STOP_VOLUME -> {
                front.end(call);
                protection.end(call);
                core.end(call);
                link.mend();
            }
            case END_PROTECTION -> protection.end(call);
            case MARK_KEPT -> keeping().set();
            case RECORD_IDENTITY -> local.guard(volume).record(call);
            case FORGET_BACKING -> {
                local.guard(volume).forget();
                keeping().clear();
            }
            case RELEASE_SPACE -> {
                older.apply(volume).drop(call);
                local.reservation(volume).forget();
            }
            case EXTEND_FILE -> backing.make();
            case RESERVE_SPACE -> local.reservation(volume).make(call);
            case ZERO_NEW_PART -> {
                String path = backing.path().toString();
                exec.need(
                        call,
                        "fallocate",
                        "--zero-range",
                        "--offset=" + from,
                        "--length=" + (volume.bytes() - from),
                        path);
            }
            case REMOVE_FILE -> backing.remove();
            case FORGET_RECORD -> forgetRecord();
            case FORGET_VOLUME -> forgetVolume(volume);
        }
    }

    private void needUsable(Backing backing) throws HostException {
        backing.check();
        local.needNoOtherVolume(backing.path());
        if (Files.exists(backing.path())) {
            protection.needOpenable(backing);
        }
    }

    /** Throws if the backing holds data. The error also explains why it was not recognized as the replica's disk. */
    private void needEmpty(Volume volume, Call call) throws HostException {
        try {
            local.guard(volume).needEmpty(call);
        } catch (HostException hasData) {
            Optional<String> fault =
                    file.record().flatMap(record -> local.guard(volume).fault(call));
            throw fault.isEmpty() ? hasData : new HostException(fault.get() + "; " + hasData.getMessage(), hasData);
        }
    }

    private void erase(Backing backing, Call call) throws HostException {
        if (backing.isDevice()) {
            backing.wipeSignatures(exec, call);
            new DiskSamples(backing).eraseFrom(0, call);
        } else if (backing.hasData()) {
            try (FileChannel channel = FileChannel.open(backing.path(), StandardOpenOption.WRITE)) {
                channel.truncate(0);
            } catch (IOException e) {
                throw new HostException("cannot erase " + backing.path() + ": " + e.getMessage(), e);
            }
        }
    }

    private void needCreatable(Volume volume, Call call) throws HostException {
        if (file.record().isEmpty() && volume.hasPool()) {
            zfs.refuseTaken(volume.pool(file.group), "", call);
        }
        needs.needFrontEnd(volume.hasPool());
    }

    private void makeFileSystem(Backing backing, Call call) throws HostException {
        Volume volume = backing.volume();
        Path point = folder.resolve("format");
        if (volume.fileSystem() == Volume.FileSystem.ZFS) {
            zfs.format(front.disk(), volume.pool(file.group), point.resolve(volume.name()), call);
        } else {
            boolean zeroed = !backing.isDevice() && !backing.hasData();
            FileSystems.make(exec, front.disk(), volume.fileSystem(), point, zeroed, call);
        }
    }

    private void forgetRecord() throws HostException {
        errors.forget();
        file.forget();
    }

    private void forgetVolume(Volume volume) throws HostException {
        protection.consumeCleanShutdown(file.need());
        forgetRecord();
        local.guard(volume).forget();
        vote.set(false);
        keeping().clear();
        // Remove sockets, logs and pid files, but do not descend into what may be a mount.
        if (Files.isDirectory(folder)) {
            Io.TERSE.run("cannot remove " + folder, () -> {
                for (Path entry : Io.TERSE.list("cannot remove " + folder, folder, "*")) {
                    Files.delete(entry);
                }
                Files.delete(folder);
            });
        }
    }
}
