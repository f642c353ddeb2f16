package sfo.ops.volume.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ProcFs;
import sfo.ops.volume.BlockStat;

/** Finds out whether a disk flushes slowly, without writing to it. */
public final class FlushSpeed {
    /** The flush time that counts as slow: one revolution at 15,000 rpm. */
    private static final int SLOW_MICROSECONDS = 4_000;

    /** The lowest real rotation rate. Lower values mean "not reported" or "not rotating" (SBC-3, VPD page B1h). */
    private static final int LOWEST_RPM = 0x401;

    private FlushSpeed() {}

    /**
     * Returns a message if the device or file flushes slowly, and empty otherwise.
     *
     * @throws HostException if the measurement fails, or the host was too busy for it
     */
    public static Optional<String> slowness(Exec exec, Path disk, Call call) throws HostException {
        // Recognize a hard disk from sysfs. Timing would not reveal it, because it flushes an empty cache at once.
        if (BlockStat.directory(disk).filter(FlushSpeed::waitsForPlatter).isPresent()) {
            return Optional.of(disk + " is on a hard disk");
        }
        String shortest = exec.need(call, Bundled.FLUSH_TIME.path(), disk.toString(), String.valueOf(SLOW_MICROSECONDS))
                .strip();
        if (!shortest.matches("\\d{1,18}")) {
            throw new HostException("other writes disturbed the measurement of " + disk);
        }
        return Optional.of(Long.parseLong(shortest))
                .filter(micros -> micros >= SLOW_MICROSECONDS)
                .map(micros -> disk + " takes at least " + micros / 1000 + " ms for a flush");
    }

    /**
     * Whether a device in sysfs passes its flushes to a disk that reports a rotation rate. The attribute
     * {@code rotational} is not enough, because virtual disks and RAID controllers set it too. A device that mixes
     * rotating and other disks does not count, because the other disks may be a cache.
     */
    static boolean waitsForPlatter(Path device) {
        Path whole = Files.exists(device.resolve("partition")) ? device.resolve("..") : device;
        List<Path> lower = below(whole);
        if (!lower.isEmpty()) {
            return !Files.exists(whole.resolve("bcache")) && lower.stream().allMatch(FlushSpeed::waitsForPlatter);
        }
        try {
            byte[] page = Files.readAllBytes(whole.resolve("device/vpd_pgb1"));
            return page.length >= 6
                    && ByteBuffer.wrap(page).getShort(4) >= LOWEST_RPM
                    && Files.readString(whole.resolve("queue/write_cache")).startsWith("write back");
        } catch (IOException notReported) {
            return false;
        }
    }

    /** The sysfs directories of the devices that a device is built on. */
    public static List<Path> below(Path device) {
        return ProcFs.list(device.resolve("slaves"));
    }
}
