package sfo.ops.volume;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The kernel's I/O counters of a block device.
 *
 * @param completed reads and writes that have completed
 * @param sectors 512-byte sectors that were read or written
 */
public record BlockStat(long completed, long sectors, long inFlight) {
    /**
     * The sysfs directory of a device, or of the device that holds a file. Empty if the path is not backed by a single
     * block device.
     */
    public static Optional<Path> directory(Path path) {
        try {
            long device = (long) Files.getAttribute(path, Files.isRegularFile(path) ? "unix:dev" : "unix:rdev");
            // Split the device number into major and minor, as encoded by makedev(3).
            long major = ((device >> 8) & 0xfff) | ((device >> 32) & 0xfffff000L);
            long minor = (device & 0xff) | ((device >> 12) & 0xffffff00L);
            return Optional.of(Path.of("/sys/dev/block", major + ":" + minor)).filter(Files::isDirectory);
        } catch (IOException noDevice) {
            return Optional.empty();
        }
    }

    /** Reads the counters; empty if the device is gone. */
    public static Optional<BlockStat> read(Path directory) {
        try {
            long[] fields = Stream.of(
                            Files.readString(directory.resolve("stat")).strip().split(" +", -1))
                    .mapToLong(Long::parseUnsignedLong)
                    .toArray();
            return Optional.of(new BlockStat(fields[0] + fields[4], fields[2] + fields[6], fields[8]));
        } catch (IOException gone) {
            return Optional.empty();
        }
    }
}
