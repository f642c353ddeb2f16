package sfo.ops.volume.fs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ProcFs;

/** Finds, attaches and detaches the loop devices that are backed by a file. */
public final class LoopDevices {
    private static final Logger LOG = LoggerFactory.getLogger(LoopDevices.class);
    private static final int FUSE_WRITE_KIBIBYTES = 1024;

    /** How long a scan is reused: enough for one round of probes, and much less than the pause before the next. */
    private static final Duration ROUND = Duration.ofMillis(250);

    private static Map<Path, String> lastScan = Map.of();
    private static long scanAgainAt = System.nanoTime();

    private LoopDevices() {}

    /**
     * Limits the device's requests to the size of one FUSE write. FUSE splits the default request of 1,280 KiB in two,
     * and the replica flushes each part. Call this before mounting, because changing the limit waits for the requests
     * in flight.
     */
    static void fitRequestsToFuse(Path loop) {
        try {
            Files.writeString(
                    Path.of("/sys/block/" + loop.getFileName() + "/queue/max_sectors_kb"),
                    String.valueOf(FUSE_WRITE_KIBIBYTES));
        } catch (IOException e) {
            LOG.info("{} keeps its request size, which is slower: {}", loop, e.toString());
        }
    }

    /** @param file a path without symbolic links */
    public static List<Path> over(Path file) throws HostException {
        return over(file, scan());
    }

    private static List<Path> over(Path file, Map<Path, String> scan) {
        return scan.entrySet().stream()
                .filter(loop -> loop.getValue().equals(file.toString()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Like {@link #over}, for periodic probes only: all volumes share one scan, which may be a moment old. */
    public static synchronized List<Path> recentlyOver(Path file) throws HostException {
        if (System.nanoTime() - scanAgainAt >= 0) {
            lastScan = scan();
            scanAgainAt = System.nanoTime() + ROUND.toNanos();
        }
        return over(file, lastScan);
    }

    /** Maps each attached loop device to its backing file. */
    private static Map<Path, String> scan() throws HostException {
        Map<Path, String> found = new LinkedHashMap<>();
        for (Path loop : Io.TERSE.list("cannot list the loop devices in /sys/block", Path.of("/sys/block"), "loop*")) {
            backingFile(loop).ifPresent(file -> found.put(Path.of("/dev/" + loop.getFileName()), file));
        }
        return found;
    }

    public static boolean isWritable(Path loop) {
        return ProcFs.attribute(Path.of("/sys/block/" + loop.getFileName() + "/ro"))
                .equals(Optional.of("0"));
    }

    private static Optional<String> backingFile(Path loop) {
        Path name = loop.resolve("loop/backing_file");
        return name.toFile().exists() ? ProcFs.attribute(name) : Optional.empty();
    }

    /**
     * Attaches a new loop device to the file. Detaches any earlier device first, because its cache may be stale. Does
     * not enable direct I/O, which loses writes over FUSE.
     */
    static Path attach(Exec exec, Path file, Call call) throws HostException {
        detach(exec, file, call);
        return Path.of(
                exec.need(call, "losetup", "--find", "--show", file.toString()).strip());
    }

    static void detach(Exec exec, Path file, Call call) throws HostException {
        for (Path loop : over(file)) {
            exec.tell(call, "losetup", "--detach", loop.toString());
        }
        Mounts.awaitFree(exec, file, call);
    }
}
