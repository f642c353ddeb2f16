package sfo.ops.volume.fs;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** The loop devices over a file. */
public final class LoopDevices {
    private static final Logger LOG = LoggerFactory.getLogger(LoopDevices.class);
    private static final int FUSE_WRITE_KIBIBYTES = 1024;

    private LoopDevices() {}

    /**
     * FUSE splits the default request of 1,280 KiB in two, and the replica flushes each part. Call this before mounting,
     * because it waits for the requests in flight.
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
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> loops = Files.newDirectoryStream(Path.of("/sys/block"), "loop*")) {
            for (Path loop : loops) {
                if (reads(loop, file)) {
                    found.add(Path.of("/dev/" + loop.getFileName()));
                }
            }
        } catch (IOException e) {
            throw new HostException("cannot list the loop devices in /sys/block: " + e.getMessage(), e);
        }
        return found;
    }

    public static boolean isWritable(Path loop) {
        try {
            return Files.readString(Path.of("/sys/block/" + loop.getFileName() + "/ro"))
                    .strip()
                    .equals("0");
        } catch (IOException removed) {
            return false;
        }
    }

    private static boolean reads(Path loop, Path file) {
        try {
            return Files.readString(loop.resolve("loop/backing_file")).strip().equals(file.toString());
        } catch (IOException detached) {
            return false;
        }
    }

    /** Replaces any earlier device, whose cache may be stale. Never with direct I/O: over FUSE, it loses writes. */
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
