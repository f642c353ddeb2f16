package sfo.ops.volume;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.exec.ProcFs;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.control.DeviceCounters;

/**
 * The kernel's I/O counters of a block device.
 *
 * @param requests the number of reads and writes; see {@link #hasCompletedSince}
 * @param millis the total duration of the completed reads and writes
 * @param sectors 512-byte sectors that were read or written
 */
public record BlockStat(long requests, long millis, long sectors, long inFlight) {
    public static final BlockStat NONE = new BlockStat(0, 0, 0, 0);

    /**
     * The sysfs directory of a device, or of the device that holds a file. Empty if the path is not backed by a single
     * block device.
     */
    public static Optional<Path> directory(Path path) {
        try {
            long device = (long) Files.getAttribute(path, Files.isRegularFile(path) ? "unix:dev" : "unix:rdev");
            return Optional.of(Path.of("/sys/dev/block", Mounts.deviceNumbers(device)))
                    .filter(Files::isDirectory);
        } catch (IOException noDevice) {
            return Optional.empty();
        }
    }

    /** Reads the counters; empty if the device is gone. */
    public static Optional<BlockStat> read(Path directory) {
        return fields(directory)
                .map(fields ->
                        new BlockStat(fields[0] + fields[4], fields[3] + fields[7], fields[2] + fields[6], fields[8]));
    }

    public static Optional<DeviceCounters> counters(Path directory) {
        return fields(directory)
                .map(fields -> new DeviceCounters(
                        512 * fields[2], 512 * fields[6], fields[0] + fields[4], fields[3] + fields[7]));
    }

    private static Optional<long[]> fields(Path directory) {
        return ProcFs.attribute(directory.resolve("stat"))
                .map(line -> Stream.of(line.split(" +", -1))
                        .mapToLong(Long::parseUnsignedLong)
                        .toArray());
    }

    /**
     * Whether a request has completed since an earlier reading. Linux 6.1 counts the requests of DRBD, LVM and MD devices
     * when they start, so the count of a hung device keeps rising, together with its requests in flight.
     */
    public boolean hasCompletedSince(BlockStat earlier) {
        return millis != earlier.millis || requests - earlier.requests > Math.max(0, inFlight - earlier.inFlight);
    }
}
