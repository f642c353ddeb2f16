package sfo.ops.volume.disk;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import sfo.ops.api.HostException;

/** How long the kernel's drivers try to recover a stalled disk before they fail its requests. */
public final class DriverRecovery {
    /** The first attempt, plus the five retries that SCSI and NVMe make by default. */
    private static final int ATTEMPTS = 6;

    private static final long NVME_DEFAULT_MILLIS = 30_000;

    /**
     * The time assumed for a driver without a timeout, such as virtio-blk. Allows for an abort and a reset of the
     * hypervisor's disk.
     */
    public static final Duration UNKNOWN = Duration.ofSeconds(90);

    private DriverRecovery() {}

    /**
     * The longest recovery time of any disk below the device.
     *
     * @param device its sysfs directory
     */
    public static Duration of(Path device) throws HostException {
        try {
            long timeout = timeoutMillis(device);
            return timeout == 0 ? UNKNOWN : Duration.ofMillis(timeout).multipliedBy(ATTEMPTS);
        } catch (IOException | NumberFormatException e) {
            throw new HostException("cannot read the I/O timeout of " + device + ": " + e, e);
        }
    }

    private static long timeoutMillis(Path device) throws IOException {
        Path disk = (Files.exists(device.resolve("partition")) ? device.resolve("..") : device).toRealPath();
        Path timeout = disk.resolve("queue/io_timeout");
        if (Files.exists(timeout)) {
            return Long.parseLong(Files.readString(timeout).strip());
        }
        // Assume the default timeout for NVMe. With native multipathing, a namespace has neither a timeout of its own
        // nor links to its paths in sysfs.
        long longest = String.valueOf(disk.getFileName()).startsWith("nvme") ? NVME_DEFAULT_MILLIS : 0;
        if (Files.isDirectory(disk.resolve("slaves"))) {
            try (DirectoryStream<Path> below = Files.newDirectoryStream(disk.resolve("slaves"))) {
                for (Path each : below) {
                    longest = Math.max(longest, timeoutMillis(each));
                }
            }
        }
        return longest;
    }
}
