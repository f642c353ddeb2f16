package sfo.protocol.control;

import java.util.Optional;
import sfo.protocol.model.Volume;

/**
 * A file system or ZFS pool found on a device or image file. A new volume can adopt it as its primary copy.
 *
 * @param bytes the size of the device or file, in whole sectors
 * @param pool present for ZFS
 */
public record ExistingData(long bytes, Volume.FileSystem fileSystem, Optional<Pool> pool) {
    /**
     * @param onDevice true if the pool was created on a block device, and must therefore be imported from a block
     *     device
     */
    public record Pool(String name, boolean onDevice) {}
}
