package sfo.ops.volume.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Probe;
import sfo.ops.volume.DiskProbe;
import sfo.protocol.json.Json;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Volume;

/**
 * Remembers that the disk of a mirrored volume has failed requests, until the disk is proved to work. A resync clears
 * write errors, and a read of the whole volume clears read errors. An administrator can also clear them by deleting the
 * file in which they are stored. Times are monotonic nanoseconds.
 */
public final class DiskErrors {
    private static final Logger LOG = LoggerFactory.getLogger(DiskErrors.class);
    /** The pause between an error and the next test, so that testing does not wear out a failing disk. */
    static final Duration QUIET = Duration.ofSeconds(30);

    private static final Duration READ_LIMIT = Duration.ofMinutes(10);
    private static final long STEP_MIB = 64;

    /** The kinds of failed request. Their names are stored on disk and must not change. */
    public enum Failure {
        READ,
        /** A write to the replica failed. The next resync repeats the write. */
        REPLICA_WRITE,
        /** A client's write failed. Its offset is not recorded, so only a full resync rewrites that block. */
        WRITE
    }

    /** @param cause the first error, so that the fault's text does not change with each later error */
    record Stored(String disk, Set<Failure> failures, String cause) {
        Stored {
            Objects.requireNonNull(disk, "disk");
            Objects.requireNonNull(cause, "cause");
            failures = Set.copyOf(failures);
        }
    }

    private final Exec exec;
    private final Path file;
    private final Probe<Boolean> test = new Probe<>(false);
    private Optional<Stored> known = Optional.empty();
    /** Whether the file matches the state in memory. */
    private boolean saved = true;

    private long testAt = System.nanoTime();
    private long positionMib;
    private long readMib;

    public DiskErrors(Exec exec, Path file) {
        this.exec = exec;
        this.file = file;
    }

    public synchronized void record(Path disk, Failure failure, String cause) {
        Optional<Stored> before = of(disk);
        Set<Failure> failures = EnumSet.of(failure);
        before.ifPresent(stored -> failures.addAll(stored.failures));
        store(new Stored(disk.toString(), failures, before.map(Stored::cause).orElse(cause)));
        testAt = System.nanoTime() + QUIET.toNanos();
        readMib = 0;
    }

    public synchronized boolean has(Path disk, Failure failure) {
        return of(disk).filter(stored -> stored.failures.contains(failure)).isPresent();
    }

    public synchronized Optional<Fault> fault(Path disk, Volume volume) {
        return of(disk).map(stored -> Fault.Kind.MEDIA.fails(
                volume.name(),
                "disk " + disk + " of volume " + volume.name() + " has failed requests: " + stored.cause));
    }

    /** Call when the replica has completed every write of a resync. */
    public synchronized void onResynced(Path disk) {
        of(disk).ifPresent(stored -> clear(stored, Set.of(Failure.WRITE, Failure.REPLICA_WRITE)));
        testAt = System.nanoTime();
    }

    /**
     * If the disk has a recorded read error, starts a test read of the next part of the volume. If that read fails, the
     * next test starts at the same part.
     */
    public synchronized void testReads(Path disk, Volume volume, long now) {
        if (has(disk, Failure.READ) && now - testAt >= 0) {
            long size = (volume.bytes() + (1 << 20) - 1) >> 20;
            long from = positionMib % size;
            test.start(Duration.ZERO, () -> read(disk, from, Math.min(STEP_MIB, size - from), size));
        }
    }

    private boolean read(Path disk, long from, long count, long size) {
        try {
            Exec.Output output = exec.run(
                    Call.within(READ_LIMIT),
                    Bundled.DISK_IO.path(),
                    "read",
                    disk.toString(),
                    String.valueOf(from << 20),
                    String.valueOf(count << 20));
            if (output.ok()) {
                onRead(disk, count, size);
                return true;
            }
            record(disk, Failure.READ, DiskProbe.cause(output));
        } catch (HostException e) {
            record(disk, Failure.READ, String.valueOf(e.getMessage()));
        }
        return false;
    }

    private synchronized void onRead(Path disk, long count, long size) {
        positionMib += count;
        readMib += count;
        if (readMib >= size) {
            of(disk).ifPresent(stored -> clear(stored, Set.of(Failure.READ)));
        }
    }

    /** Clears the errors of a volume that is being destroyed. */
    public synchronized void forget() {
        store(new Stored("", Set.of(), ""));
    }

    private void clear(Stored stored, Set<Failure> disproved) {
        Set<Failure> left = new HashSet<>(stored.failures);
        left.removeAll(disproved);
        store(new Stored(stored.disk, left, stored.cause));
    }

    private Optional<Stored> of(Path disk) {
        if (saved) {
            known = Files.exists(file) ? known.or(() -> Optional.of(load(disk))) : Optional.empty();
        }
        return known.filter(stored -> stored.disk.equals(disk.toString()) && !stored.failures.isEmpty());
    }

    private Stored load(Path disk) {
        try {
            return Json.read(Files.readString(file), Stored.class);
        } catch (IOException | UncheckedIOException e) {
            return new Stored(disk.toString(), EnumSet.allOf(Failure.class), "their record " + file + " is unreadable");
        }
    }

    /**
     * Stores the errors. The data directory may be on the failing disk, so the fault is reported even if it cannot be
     * stored.
     */
    private void store(Stored next) {
        if (saved && known.equals(Optional.of(next))) {
            return;
        }
        known = Optional.of(next);
        try {
            if (!next.failures.isEmpty()) {
                Durable.write(file, Json.bytes(next));
            } else if (Files.exists(file)) {
                Durable.delete(file);
            }
            saved = true;
        } catch (IOException e) {
            saved = false;
            LOG.warn("Cannot update {}: {}", file, e.getMessage());
        }
    }
}
