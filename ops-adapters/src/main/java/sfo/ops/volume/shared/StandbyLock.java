package sfo.ops.volume.shared;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.BlockStat;
import sfo.ops.volume.guard.DeviceLock;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Volume;

/**
 * Locks a shared disk on a standby, so that it cannot be mounted there. Even a read-only mount would replay the file
 * system journal that the active appliance is using.
 */
final class StandbyLock {
    private final DeviceLock lock;

    StandbyLock(Exec exec, RecordFile record) {
        lock = new DeviceLock(exec, record.sibling("lock"));
    }

    /** Locks the disk. Call only for a disk that is identified as the volume's. Returns why it could not be locked. */
    Optional<String> acquire(Volume volume, Call call) {
        Path device = SharedDisk.device(volume);
        // A LUN needs no lock, because a standby has no iSCSI session. A loop device needs no lock either. Members that
        // share a loop device run on the same kernel, which locks the device while it is mounted.
        boolean needed = !volume.isLun()
                && !Files.isRegularFile(device)
                && BlockStat.directory(device)
                        .filter(disk -> !Files.exists(disk.resolve("loop")))
                        .isPresent();
        try {
            if (needed) {
                lock.acquire(device, call);
            }
            return Optional.empty();
        } catch (HostException e) {
            return Optional.of(device + " is not protected from other programs: " + e.getMessage());
        }
    }

    void release(Call call) throws HostException {
        lock.release(call);
    }
}
