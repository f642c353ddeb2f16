package sfo.ops.volume.qemu.provisioning;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.ExistingDisk;
import sfo.ops.volume.fs.ExistingPool;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.PoolLabel;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.qemu.commands.BackingProtection;
import sfo.ops.volume.qemu.commands.Records;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.FrontEndNeeds;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.state.MarkerFile;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/** Takes existing data as the primary of a volume of the built-in mirror. */
public record QemuExistingVolumes(
        Exec exec,
        Zfs zfs,
        FrontEndNeeds needs,
        RecordFile file,
        Path folder,
        MarkerFile keeping,
        CoreDaemon core,
        FrontEnd front,
        QemuDisk local,
        Records records,
        BackingProtection protection,
        Provisioning provisioning) {
    public ExistingData inspect(Path fstab, Path device, Claim claim, Call call) throws HostException {
        Optional<Volume> resumed = interrupted(device, call);
        if (isOpen()) {
            Volume volume = resumed.orElseThrow(() -> new HostException("an earlier volume named " + file.volume
                    + " is still open on this appliance with other backing storage; choose another name"));
            Optional<PoolLabel> label = volume.hasPool() ? PoolLabel.read(zfs, device, call) : Optional.empty();
            return new ExistingData(
                    volume.bytes(),
                    volume.fileSystem(),
                    label.map(pool -> new ExistingData.Pool(pool.name(), pool.onDevice())));
        }
        provisioning.needNoOtherVolume(device);
        if (protection.holdsDevice(device)) {
            // Release the lock that an interrupted creation has left.
            protection.releaseDevice(call);
        }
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
                .filter(volume -> keeping.isSet()
                        && local.backing(volume).path().equals(device)
                        && local.guard(volume).fault(call).isEmpty());
    }

    private boolean isOpen() throws HostException {
        return core.running() || front.running();
    }

    public void keep(Path fstab, Volume volume, Claim claim, Call call) throws HostException {
        Path device = local.backing(volume).path();
        ExistingData found = inspect(fstab, device, claim, call);
        if (found.bytes() != volume.bytes() || found.fileSystem() != volume.fileSystem()) {
            throw new HostException(device + " has changed since it was inspected; repeat the command");
        }
        if (isOpen()) {
            records.save(file.need().of(volume));
            return;
        }
        // The marker comes first: a record without it would allow the backing to be deleted.
        keeping.set();
        protection.end(call);
        local.guard(volume).record(call);
        records.save(MirrorRecord.fresh(file.group, volume).in(Sync.SOLO, RecordStamps.now()));
    }

    public List<String> preparePool(Volume volume, Claim claim, Call call) throws HostException {
        List<String> notes =
                new ExistingPool(zfs, front.disk(), folder.resolve("import")).prepare(file.group, volume, claim, call);
        local.guard(volume).record(call);
        return notes;
    }

    public void abandon(Volume volume, Call call) throws HostException {
        if (keeping.isSet()) {
            provisioning.destroy(volume, call);
        }
    }
}
