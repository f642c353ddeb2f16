package sfo.ops.volume.drbd.provisioning;

import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.ExistingVolumes;
import sfo.ops.volume.drbd.commands.DrbdLifecycle;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.kernel.DrbdLayer;
import sfo.ops.volume.fs.FileSystemExtent;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * Takes an existing file system as the primary of a managed resource. DRBD's metadata goes into free space after the
 * file system. Call with the volume locked.
 */
public record DrbdExistingVolumes(
        RecordFile file, DrbdDisk local, DrbdLifecycle lifecycle, DrbdProvisioning provisioning) {
    /** The device that an interrupted creation has left, which is already in use and has DRBD's signature. */
    public Optional<ExistingData> resumed(Path device, Call call) throws HostException {
        Optional<Volume> interrupted =
                interrupted().filter(it -> local.backing(it).equals(Optional.of(device)));
        if (interrupted.isEmpty()) {
            return Optional.empty();
        }
        local.requireSame(interrupted.get(), call);
        return Optional.of(
                new ExistingData(DrbdLayer.size(device), interrupted.get().fileSystem(), Optional.empty()));
    }

    private Optional<Volume> interrupted() throws HostException {
        return file.record().filter(_ -> local.keeping().isSet()).map(MirrorRecord::volume);
    }

    /** @param devices inspects a block device that belongs to no DRBD resource */
    public void keep(Volume volume, Claim claim, ExistingVolumes devices, Call call) throws HostException {
        abandon(call);
        Path device = local.backing(volume).orElseThrow();
        ExistingData found = devices.inspect(file.group, volume.name(), device, claim, call);
        if (found.fileSystem() != volume.fileSystem()
                || FileSystemExtent.of(device).orElse(Long.MAX_VALUE) > volume.bytes()) {
            throw new HostException(device + " has changed since it was inspected; repeat the command");
        }
        provisioning.checkNames(volume, call);
        local.keeping().set();
        provisioning.initialize(MirrorRecord.fresh(file.group, volume).in(Sync.SOLO, RecordStamps.now()), call);
        lifecycle.up(volume, call);
    }

    public void onServed() throws HostException {
        local.keeping().clear();
    }

    public void abandon(Call call) throws HostException {
        Optional<Volume> interrupted = interrupted();
        if (interrupted.isPresent()) {
            provisioning.destroy(interrupted.get(), call);
        }
    }
}
