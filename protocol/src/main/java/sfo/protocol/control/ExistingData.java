package sfo.protocol.control;

import java.util.Optional;
import sfo.protocol.model.Volume;

/**
 * The file system or pool on a device or image file that can become a volume's primary.
 *
 * @param bytes the size of the device or file, in whole sectors
 * @param pool present for ZFS
 */
public record ExistingData(long bytes, Volume.FileSystem fileSystem, Optional<Pool> pool) {
    /** @param onDevice whether the pool was created on a block device, so that it must be imported from one */
    public record Pool(String name, boolean onDevice) {}
}
