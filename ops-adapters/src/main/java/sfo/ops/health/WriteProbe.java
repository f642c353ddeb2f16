package sfo.ops.health;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Probe;
import sfo.ops.exec.ProcFs;
import sfo.ops.volume.BlockStat;
import sfo.ops.volume.DiskProbe;
import sfo.ops.volume.fs.Mounts;

/**
 * Writes and flushes one block of a mounted volume. A child process does that, because an agent with a thread that
 * waits for a hung volume could not be restarted.
 */
final class WriteProbe {
    /** Without a completed request for this long, a volume hangs. Any completed request makes it merely slow. */
    static final Duration HANG = Duration.ofSeconds(6);
    /** For a volume without I/O counters, where only the time tells. */
    private static final Duration HANG_UNCOUNTED = Duration.ofSeconds(30);

    /** A held write may wait for any length of time. */
    private static final Duration LIMIT = Duration.ofDays(365);

    private final Exec exec;
    private final Path point;
    private final Probe<String> probe = new Probe<>("");
    private final IdleDisk idle = new IdleDisk(System.nanoTime());
    private volatile Optional<Path> device = Optional.empty();
    private long completed;
    private long progressAt = System.nanoTime();

    WriteProbe(Exec exec, Path point) {
        this.exec = exec;
        this.point = point;
    }

    /** @param now whether to write at once, even to an idle volume */
    void start(Duration interval, boolean now) {
        boolean urgent = now || !error().isEmpty();
        probe.start(urgent ? Duration.ZERO : interval, () -> write(urgent));
    }

    void await(Duration age) throws HostException {
        probe.await(age);
    }

    /** Why the last write failed; empty if it did not. */
    String error() {
        return probe.result();
    }

    /** Whether a write has been waiting for longer than a probe of a server may take. */
    boolean isSlow() {
        return probe.runningSince().stream()
                .anyMatch(since ->
                        System.nanoTime() - since > Duration.ofSeconds(2).toNanos());
    }

    synchronized boolean hangs() {
        long now = System.nanoTime();
        Optional<BlockStat> stat = stat();
        long count = stat.map(BlockStat::completed).orElse(0L);
        if (count != completed) {
            completed = count;
            progressAt = now;
        }
        long limit = (stat.isPresent() ? HANG : HANG_UNCOUNTED).toNanos();
        return now - progressAt > limit && probe.runningSince().stream().anyMatch(since -> now - since > limit);
    }

    /** False if the write has not left the file system, as when that is frozen. */
    boolean waitsForDevice() {
        return stat().map(stat -> stat.inFlight() > 0).orElse(true);
    }

    /** The kernel's name of the volume's device. */
    Optional<String> deviceName() {
        return device.map(ProcFs::target).map(link -> String.valueOf(link.getFileName()));
    }

    private Optional<BlockStat> stat() {
        return device.flatMap(BlockStat::read);
    }

    private String write(boolean urgent) {
        try {
            Optional<Mounts.Mount> mount = Mounts.at(point);
            if (mount.isEmpty()) {
                return "it is not mounted";
            }
            device = Optional.of(mount.get().source())
                    .filter(source -> source.startsWith("/dev/"))
                    .map(Path::of)
                    .flatMap(BlockStat::directory);
            if (mount.get().readOnly()) {
                return "its file system has stopped after an error";
            }
            if (!idle.isInUse(counter(), System.nanoTime()) && !urgent) {
                return "";
            }
            Exec.Output output = exec.run(
                    Call.within(LIMIT),
                    "dd",
                    "if=/dev/zero",
                    "of=" + point.resolve(".sfo/health"),
                    "bs=4096",
                    "count=1",
                    "conv=notrunc,fsync",
                    "oflag=nofollow",
                    "status=none");
            idle.onProbed(counter(), System.nanoTime());
            String cause = output.ok() ? "" : DiskProbe.cause(output);
            // A full volume has its own alert, and is as full on the standby.
            return cause.startsWith("No space left") || cause.contains("quota exceeded") ? "" : cause;
        } catch (HostException e) {
            throw new IllegalStateException(e.getMessage(), e); // Says nothing about the volume.
        }
    }

    private long counter() {
        return stat().map(stat -> stat.sectors() + stat.inFlight())
                .orElseGet(() -> point.toFile().getFreeSpace() / 512);
    }
}
