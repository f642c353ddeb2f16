package sfo.ops.snapshot;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.DaemonThreads;
import sfo.ops.exec.Exec;
import sfo.ops.volume.btrfs.ExclusiveBytes;
import sfo.ops.volume.fs.BtrfsVolume;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Measures the space that one volume's snapshots take. */
final class SnapshotSpace {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSpace.class);
    private static final ExecutorService THREADS = DaemonThreads.pool("snapshot-space");
    private static final Duration SHORTEST_PAUSE = Duration.ofSeconds(10);

    /** The pause after a measurement, in multiples of its duration. */
    private static final int PAUSE_FACTOR = 200;

    private final Exec exec;
    private final Catalog catalog;
    private final String tag;
    private final AtomicBoolean measuring = new AtomicBoolean();
    private volatile long due = System.nanoTime();
    private volatile Optional<Reason> warning = Optional.empty();

    SnapshotSpace(Exec exec, Catalog catalog, String tag) {
        this.exec = exec;
        this.catalog = catalog;
        this.tag = tag;
    }

    /** The space that destroying the snapshot would free; empty if it cannot be measured in time. */
    Optional<Long> of(String id, ExclusiveBytes.Subvolumes known, Call call) {
        try {
            call.check("measuring snapshots");
            if (catalog.isSavedFiles(id) || catalog.hasImages()) {
                return Optional.of(du(
                        catalog.isSavedFiles(id)
                                ? catalog.savedFiles(id).root()
                                : catalog.images().file(id),
                        call));
            }
            if (catalog.store() instanceof BtrfsVolume btrfs) {
                return Optional.of(ExclusiveBytes.of(btrfs.folder(id).orElseThrow(), known, call));
            }
            Optional<String> dataset = LinuxSnapshotAccess.dataset(catalog.root());
            return dataset.isEmpty()
                    ? Optional.empty()
                    : Optional.of(sum("(?m)@" + Pattern.quote(id) + "\t(\\d+)$", zfs("used", dataset.get(), call)));
        } catch (HostException e) {
            LOG.debug("The size of snapshot {} is unknown", id, e);
            return Optional.empty();
        }
    }

    private String zfs(String property, String dataset, Call call) throws HostException {
        return exec.need(call, "zfs", "get", "-Hpr", "-o", "name,value", property, dataset);
    }

    /** Ignores the exit code, because clients may remove files meanwhile. */
    private long du(Path path, Call call) throws HostException {
        Exec.Output output =
                exec.run(call, "du", "-sB1", "--exclude=" + path.resolve(SnapshotVolume.FOLDER), path.toString());
        if (output.out().isEmpty()) {
            throw new HostException(
                    "cannot measure " + path + ": " + output.err().strip());
        }
        return sum("^(\\d+)\t", output.out());
    }

    private static long sum(String pattern, String output) {
        return Pattern.compile(pattern)
                .matcher(output)
                .results()
                .mapToLong(number -> Long.parseLong(number.group(1)))
                .sum();
    }

    /** The result of the last measurement. Starts the next in the background if it is due. */
    Optional<Reason> warning() {
        if (System.nanoTime() - due >= 0 && measuring.compareAndSet(false, true)) {
            THREADS.execute(() -> {
                long began = System.nanoTime();
                try {
                    warning = catalog.isServed() ? measure(Call.of(tag, Duration.ofHours(1))) : Optional.empty();
                } catch (IOException | HostException e) {
                    LOG.warn(
                            "Cannot measure the snapshots of {}/{}: {}",
                            catalog.group(),
                            catalog.volume(),
                            e.toString());
                } finally {
                    due = System.nanoTime()
                            + Math.max(
                                    SHORTEST_PAUSE.toNanos(),
                                    Math.min(TimeUnit.HOURS.toNanos(6), PAUSE_FACTOR * (System.nanoTime() - began)));
                    measuring.set(false);
                }
            });
        }
        return warning;
    }

    private Optional<Reason> measure(Call call) throws IOException, HostException {
        File root = catalog.root().toFile();
        Optional<String> dataset = LinuxSnapshotAccess.dataset(catalog.root());
        if (dataset.isPresent()) {
            Zfs zfs = new Zfs(exec, List.of());
            long held = sum("(?m)^[^@\t]*\t(\\d+)$", zfs("usedbysnapshots", dataset.get(), call));
            return held == 0
                    ? Optional.empty()
                    : judge(
                            held,
                            root.getUsableSpace(),
                            zfs.number("used", dataset.get(), call) + root.getUsableSpace());
        }
        if (!isFull(root.getUsableSpace(), root.getTotalSpace())
                || catalog.ids(call).isEmpty()) {
            return Optional.empty();
        }
        long held = catalog.savesFiles()
                ? du(catalog.root().resolve(Catalog.SAVED), call)
                : root.getTotalSpace() - root.getFreeSpace() - du(catalog.root(), call);
        return judge(held, root.getUsableSpace(), root.getTotalSpace());
    }

    private static boolean isFull(long free, long size) {
        return free <= size / 5;
    }

    private Optional<Reason> judge(long held, long free, long size) {
        return Optional.of(ReasonCode.SNAPSHOTS_FILL_VOLUME.warns(
                        "volume " + catalog.volume() + " has " + (free >> 20) + " MiB free, and about " + (held >> 20)
                                + " MiB are used by snapshots; deleting files does not free what a snapshot holds",
                        "destroy snapshots, or enlarge the volume; for their sizes, run: sfo snapshot list "
                                + catalog.group() + "/" + catalog.volume()))
                .filter(any -> isFull(free, size) && held >= size / 10);
    }

    /** Ends the measurement, which would keep the volume busy. */
    void stop(Call call) throws HostException {
        warning = Optional.empty();
        if (measuring.get()) {
            exec.endOrphans(tag, call);
        }
    }
}
