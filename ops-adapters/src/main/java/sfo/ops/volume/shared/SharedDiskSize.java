package sfo.ops.volume.shared;

import java.nio.file.Files;
import java.nio.file.Path;
import sfo.ops.api.HostException;
import sfo.ops.volume.Backing;
import sfo.protocol.model.Volume;

/** Checks that a shared disk has been enlarged on its storage system. */
public final class SharedDiskSize {
    private SharedDiskSize() {}

    /**
     * Throws if the disk is too small. Skips a LUN on a standby, which has no session and learns the size at its next
     * login.
     */
    public static void check(Volume volume) throws HostException {
        Path device = SharedDisk.device(volume);
        if (volume.isLun() && !Files.exists(device)) {
            return;
        }
        try {
            new Backing(device, volume).needLargeEnough();
        } catch (HostException e) {
            throw new HostException(
                    e.getMessage() + "; enlarge the disk, then make every member read its size again, for example with"
                            + " rescan-scsi-bus.sh --resize",
                    e);
        }
    }
}
