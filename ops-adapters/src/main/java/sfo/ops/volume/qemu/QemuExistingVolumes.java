package sfo.ops.volume.qemu;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.ExistingDisk;
import sfo.ops.volume.ExistingVolumes;
import sfo.ops.volume.fs.ExistingPool;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.PoolLabel;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/** Takes existing data as the primary of a volume of the built-in mirror. */
final class QemuExistingVolumes implements ExistingVolumes {
    private final QemuMirror mirror;
    private final Zfs zfs;
    private final Path fstab;

    QemuExistingVolumes(QemuMirror mirror, Zfs zfs, Path fstab) {
        this.mirror = mirror;
        this.zfs = zfs;
        this.fstab = fstab;
    }

    @Override
    public ExistingData inspect(String group, String volume, Path device, Claim claim, Call call) throws HostException {
        ExistingData[] found = new ExistingData[1];
        mirror.with(group, volume, side -> found[0] = inspect(side, device, claim, call));
        return found[0];
    }

    private ExistingData inspect(QemuVolume side, Path device, Claim claim, Call call) throws HostException {
        Optional<Volume> resumed = interrupted(side, device, call);
        if (isOpen(side)) {
            Volume volume = resumed.orElseThrow(() -> new HostException("an earlier volume named " + side.name
                    + " is still open on this appliance with other backing storage; choose another name"));
            Optional<PoolLabel> label = volume.hasPool() ? PoolLabel.read(zfs, device, call) : Optional.empty();
            return new ExistingData(
                    volume.bytes(),
                    volume.fileSystem(),
                    label.map(pool -> new ExistingData.Pool(pool.name(), pool.onDevice())));
        }
        Provisioning.needNoOtherVolume(mirror, side, device);
        if (side.protection.device.holds(device)) {
            // Release the lock that an interrupted creation has left.
            side.protection.device.release(call);
        }
        // Put the temporary mount point beside the volume's directory, not inside it. That directory may not exist yet,
        // and must not be left behind if the device is refused.
        Path probe = side.folder().resolveSibling(side.folder().getFileName() + "@probe");
        // Remove any mount that a killed agent has left.
        Mounts.unmount(mirror.exec(), probe, call);
        ExistingData found = new ExistingDisk(mirror.exec(), zfs, fstab, device)
                .inspect(side.group, claim, resumed.isPresent(), probe, call);
        if (found.pool().isPresent()) {
            zfs.refuseTaken(side.group + "." + side.name, "", call);
        }
        mirror.needFrontEnd(found.pool().isPresent());
        return found;
    }

    /** The volume that an interrupted creation on this device has recorded, if any. */
    private Optional<Volume> interrupted(QemuVolume side, Path device, Call call) throws HostException {
        return side.record()
                .map(MirrorRecord::volume)
                .filter(volume -> mirror.keepMarker(side).isSet()
                        && mirror.backing(side.group, volume).path().equals(device)
                        && mirror.guard(side, volume).fault(call).isEmpty());
    }

    private static boolean isOpen(QemuVolume side) throws HostException {
        return side.coreDaemon.running() || side.front.running();
    }

    @Override
    public void keep(String group, Volume volume, Claim claim, Call call) throws HostException {
        mirror.with(group, volume.name(), side -> {
            Path device = mirror.backing(group, volume).path();
            ExistingData found = inspect(side, device, claim, call);
            if (found.bytes() != volume.bytes() || found.fileSystem() != volume.fileSystem()) {
                throw new HostException(device + " has changed since it was inspected; repeat the command");
            }
            if (isOpen(side)) {
                side.save(side.needRecord().of(volume));
                return;
            }
            // The marker comes first: a record without it would allow the backing to be deleted.
            mirror.keepMarker(side).set();
            side.protection.end(call);
            mirror.guard(side, volume).record(call);
            side.save(MirrorRecord.fresh(group, volume).in(Sync.SOLO, RecordStamps.now()));
        });
    }

    @Override
    public List<String> preparePool(String group, Volume volume, Claim claim, Call call) throws HostException {
        List<String> notes = new ArrayList<>();
        mirror.with(group, volume.name(), side -> {
            notes.addAll(new ExistingPool(zfs, side.front.disk(), side.folder().resolve("import"))
                    .prepare(group, volume, claim, call));
            mirror.guard(side, volume).record(call);
        });
        return notes;
    }

    @Override
    public void abandon(String group, Volume volume, Call call) throws HostException {
        if (mirror.keepMarker(mirror.side(group, volume.name())).isSet()) {
            mirror.destroy(group, volume, call);
        }
    }
}
