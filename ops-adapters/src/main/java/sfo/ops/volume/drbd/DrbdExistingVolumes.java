package sfo.ops.volume.drbd;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.ExistingVolumes;
import sfo.ops.volume.fs.FileSystemExtent;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * Takes an existing file system as the primary of a managed resource. DRBD's metadata goes into free space after the
 * file system.
 */
record DrbdExistingVolumes(DrbdMirror mirror, ExistingVolumes devices) implements ExistingVolumes {
    /**
     * Inspects the device. A device left by an interrupted volume creation is handled separately, because it is already
     * in use and has DRBD's signature.
     */
    @Override
    public ExistingData inspect(String group, String volume, Path device, Claim claim, Call call) throws HostException {
        DrbdVolume side = mirror.side(group, volume);
        synchronized (side) {
            Optional<Volume> interrupted =
                    interrupted(side).filter(it -> side.backing(it).equals(Optional.of(device)));
            if (interrupted.isPresent()) {
                side.disk.requireSame(interrupted.get(), call);
                return new ExistingData(
                        DrbdProvisioning.size(device), interrupted.get().fileSystem(), Optional.empty());
            }
        }
        return devices.inspect(group, volume, device, claim, call);
    }

    private static Optional<Volume> interrupted(DrbdVolume side) throws HostException {
        return side.file.record().filter(record -> side.keeping.isSet()).map(MirrorRecord::volume);
    }

    @Override
    public void keep(String group, Volume volume, Claim claim, Call call) throws HostException {
        DrbdVolume side = mirror.side(group, volume.name());
        synchronized (side) {
            abandon(group, volume, call);
            Path device = side.backing(volume).orElseThrow();
            ExistingData found = devices.inspect(group, volume.name(), device, claim, call);
            if (found.fileSystem() != volume.fileSystem()
                    || FileSystemExtent.of(device).orElse(Long.MAX_VALUE) > volume.bytes()) {
                throw new HostException(device + " has changed since it was inspected; repeat the command");
            }
            mirror.provisioning().checkNames(side, volume, call);
            side.keeping.set();
            side.initialize(MirrorRecord.fresh(group, volume).in(Sync.SOLO, RecordStamps.now()), call);
            side.up(volume, call);
        }
    }

    @Override
    public List<String> preparePool(String group, Volume volume, Claim claim, Call call) throws HostException {
        throw new HostException("a ZFS pool leaves no room for DRBD's metadata; use --engine builtin");
    }

    @Override
    public void abandon(String group, Volume volume, Call call) throws HostException {
        DrbdVolume side = mirror.side(group, volume.name());
        synchronized (side) {
            Optional<Volume> interrupted = interrupted(side);
            if (interrupted.isPresent()) {
                mirror.destroy(group, interrupted.get(), call);
            }
        }
    }
}
