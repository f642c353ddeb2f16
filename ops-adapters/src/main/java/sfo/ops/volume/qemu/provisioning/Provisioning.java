package sfo.ops.volume.qemu.provisioning;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.function.Function;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.disk.DiskSamples;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.qemu.commands.BackingProtection;
import sfo.ops.volume.qemu.commands.CleanShutdown;
import sfo.ops.volume.qemu.commands.OlderCopy;
import sfo.ops.volume.qemu.commands.QemuLink;
import sfo.ops.volume.qemu.commands.Records;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.FrontEndNeeds;
import sfo.ops.volume.qemu.facts.BackingGuard;
import sfo.ops.volume.qemu.facts.Backings;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.Reservation;
import sfo.ops.volume.qemu.facts.VoteHold;
import sfo.ops.volume.state.MarkerFile;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * Creates and removes the backing storage and the record of one volume.
 *
 * @param keeping keeps the backing from being formatted or deleted
 */
public record Provisioning(
        Exec exec,
        Zfs zfs,
        FrontEndNeeds needs,
        Backings backings,
        RecordFile file,
        Path folder,
        MarkerFile keeping,
        CoreDaemon core,
        FrontEnd front,
        VoteHold vote,
        DiskErrors errors,
        QemuDisk local,
        Records records,
        BackingProtection protection,
        QemuLink link,
        CleanShutdown cleanShutdown,
        Function<Volume, OlderCopy> older) {
    private boolean isIntact(Volume volume, Call call) throws HostException {
        return file.record().isPresent() && local.guard(volume).fault(call).isEmpty();
    }

    /** See {@code Mirror.checkBacking}. */
    public void check(Volume volume, boolean wipe, Call call) throws HostException {
        if (isIntact(volume, call)) {
            return;
        }
        if (front.running()) {
            throw new HostException("volume " + file.volume
                    + " is in use on this appliance, so its backing storage cannot be replaced");
        }
        needUsable(volume);
        if (!wipe) {
            needEmpty(volume, call);
        }
    }

    private void needUsable(Volume volume) throws HostException {
        local.backing(volume).check();
        needNoOtherVolume(local.backing(volume).path());
        if (Files.exists(local.backing(volume).path())) {
            protection.needOpenable(local.backing(volume));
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

    /** Throws if another volume uses the path, even if its backing is a file or is not currently locked. */
    void needNoOtherVolume(Path path) throws HostException {
        for (RecordFile other : RecordFile.all(backings.records())) {
            if (other.group.equals(file.group) && other.volume.equals(file.volume)) {
                continue;
            }
            Path used = backings.backing(other.group, other.need().volume()).path();
            Io.TERSE.run("cannot compare " + path + " with " + used, () -> {
                if (Files.exists(used) && Files.exists(path) && Files.isSameFile(used, path)) {
                    throw new HostException(
                            path + " is the backing storage of volume " + other.group + "/" + other.volume);
                }
            });
        }
    }

    public void wipe(Volume volume, Call call) throws HostException {
        if (!isIntact(volume, call)) {
            check(volume, true, call);
            erase(local.backing(volume), call);
        }
    }

    /** Creates an empty replica, unless this appliance already has an intact one. */
    public void create(Volume volume, Call call) throws HostException {
        if (isIntact(volume, call)) {
            records.save(file.need().of(volume));
            return;
        }
        check(volume, false, call);
        protection.stopWatching();
        core.end(call);
        records.save(MirrorRecord.fresh(file.group, volume));
        protection.end(call);
        local.guard(volume).forget();
        keeping.clear();
        try {
            older.apply(volume).drop(call);
            Reservation reservation = local.reservation(volume);
            boolean created = Files.notExists(local.backing(volume).path());
            reservation.forget();
            local.backing(volume).make();
            local.guard(volume).record(call);
            if (created) {
                reservation.make(call);
            }
        } catch (HostException e) {
            local.backing(volume).remove();
            forget();
            throw e;
        }
    }

    /** Marks the recovered volume as diverged, so that no peer overwrites it without an operator's consent. */
    public void recover(Volume volume, Call call) throws HostException {
        checkRecoverable(volume, call);
        if (file.record().isEmpty()) {
            if (!backings.hasDefaultBacking(volume)) {
                // Protect the file from deletion, because it is no longer known whether the agent created it.
                keeping.set();
            }
            local.guard(volume).record(call);
            records.save(MirrorRecord.fresh(file.group, volume).in(Sync.SOLO, RecordStamps.now()));
        }
    }

    public void checkRecoverable(Volume volume, Call call) throws HostException {
        if (file.record().isPresent()) {
            local.guard(volume).verify(call);
        } else {
            needUsable(volume);
            local.guard(volume).needVolume(call);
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

    private void forget() throws HostException {
        errors.forget();
        file.forget();
    }

    public void needCreatable(Volume volume, Call call) throws HostException {
        if (file.record().isEmpty() && volume.hasPool()) {
            zfs.refuseTaken(volume.pool(file.group), "", call);
        }
        needs.needFrontEnd(volume.hasPool());
    }

    public void format(Volume volume, Call call) throws HostException {
        if (file.need().role() != Role.PRIMARY || !front.running()) {
            throw new HostException("volume " + volume.name()
                    + " is not primary on this appliance; only a primary volume can be formatted");
        }
        if (keeping.isSet()) {
            throw new HostException(local.backing(volume).path() + " holds existing data and is never formatted;"
                    + " to finish the interrupted creation, repeat the command with --keep-data");
        }
        Path point = folder.resolve("format");
        if (volume.fileSystem() == Volume.FileSystem.ZFS) {
            zfs.format(front.disk(), volume.pool(file.group), point.resolve(volume.name()), call);
        } else {
            Backing backing = local.backing(volume);
            boolean zeroed = !backing.isDevice() && !backing.hasData();
            FileSystems.make(exec, front.disk(), volume.fileSystem(), point, zeroed, call);
        }
        local.guard(volume).record(call);
    }

    public void destroy(Volume volume, Call call) throws HostException {
        Optional<MirrorRecord> record = file.record();
        if (record.isEmpty()) {
            return;
        }
        if (record.get().role() == Role.PRIMARY && (core.running() || front.running())) {
            throw new HostException("volume " + volume.name() + " of group " + file.group
                    + " is primary on this appliance; release it first (sfo group destroy " + file.group + ")");
        }
        BackingGuard guard = local.guard(volume);
        boolean ours = !keeping.isSet() && guard.fault(call).isEmpty();
        front.end(call);
        protection.end(call);
        core.end(call);
        link.mend();
        older.apply(volume).drop(call);
        local.reservation(volume).forget();
        if (ours) {
            local.backing(volume).remove();
        }
        cleanShutdown.consume(record.get());
        forget();
        guard.forget();
        vote.set(false);
        keeping.clear();
        Io.TERSE.run("cannot remove " + folder, () -> clear());
    }

    /** Removes sockets, logs and pid files. */
    private void clear() throws IOException {
        if (Files.isDirectory(folder)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
                for (Path entry : files) {
                    Files.delete(entry);
                }
            }
            Files.delete(folder);
        }
    }
}
