package sfo.ops.volume.repair;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.exec.KernelLog;
import sfo.ops.exec.Probe;
import sfo.ops.volume.Comparison.Range;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.btrfs.Reference;

/**
 * Repairs the errors that clients and scrubs meet on one volume. ZFS lists the files. For btrfs, the kernel's log tells where they are, and if btrfs
 * counts errors that the log does not locate, the whole volume is checked.
 */
public final class ErrorWatch {
    private static final Logger LOG = LoggerFactory.getLogger(ErrorWatch.class);
    private static final Duration RETRY = Duration.ofMinutes(1);
    /** The pause between sweeps while there is known damage, because each read of it raises the count again. */
    private static final Duration SWEEP_PAUSE = Duration.ofHours(1);
    /** The log gives only the start of a failed request. */
    private static final long REQUEST_BYTES = 4L << 20;

    private static final Duration POOL_INTERVAL = Duration.ofSeconds(15);

    private static final int REMEMBERED = 1000;
    private static final Pattern LOCATED = Pattern.compile("^BTRFS \\w+ \\(device (?<btrfs>\\w+)[ )].*?"
            + "(?:root (?<root>\\d{1,18}) ino (?<inode>\\d{1,18}) off (?<offset>\\d{1,18})"
            + "|(?:error|failed)\\b.*? logical (?<logical>\\d{1,18}))"
            + "|error, dev (?<disk>\\w+), sector (?<sector>\\d{1,15}) op 0x0:"
            + "|\\b(?<drbd>drbd\\d+)\\b.*Out of sync: start=(?<start>\\d{1,15}), size=(?<size>\\d{1,6}) ");

    private static final Deque<String> RECENT = new ArrayDeque<>();
    private static final Optional<KernelLog> KERNEL = open();
    private static long total;

    private final Supplier<List<String>> messages;
    private final Probe<Boolean> sweep = new Probe<>(false);
    private long seen;
    private long poolDueAt = System.nanoTime();
    /** What ZFS reported before the last repair; empty until the pool has been seen. */
    private Optional<PoolRepair.Errors> handled = Optional.empty();

    private long retryAt = System.nanoTime();

    public ErrorWatch() {
        this.messages = this::readKernelLog;
    }

    /** @param messages returns the kernel's messages since its last call */
    ErrorWatch(Supplier<List<String>> messages) {
        this.messages = messages;
    }

    /** Call every few seconds, on one thread at a time. */
    public void poll(VolumeRepair volume) throws HostException {
        if (volume.copy().backing().volume().hasPool()) {
            pollPool(volume);
            return;
        }
        Optional<Btrfs> fs = Btrfs.on(volume.copy().disk());
        if (fs.isEmpty()) {
            return;
        }
        // Read the count first, because the kernel logs an error before it counts it.
        long errors = fs.get().errors();
        List<String> logged = messages.get();
        RepairLog.Stored before = volume.log().read();
        boolean retries = !before.damage().isEmpty() && System.nanoTime() - retryAt >= 0;
        if (logged.isEmpty() && errors == before.counted() && !before.unlocated() && !retries) {
            return;
        }
        Optional<BtrfsLayout> layout = volume.btrfs();
        Optional<Healer> healer = layout.map(it -> new Healer(volume, it));
        Set<Range> ranges = new LinkedHashSet<>();
        if (layout.isPresent()) {
            for (String message : logged) {
                ranges.addAll(locate(message, layout.get()));
            }
        }
        boolean unlocated = errors > before.counted() && ranges.isEmpty();
        if (retries) {
            retryAt = System.nanoTime() + RETRY.toNanos();
            before.damage().forEach(damage -> ranges.add(new Range(damage.at(), Mirror.PIECE)));
        }
        for (Range range : healer.isPresent() ? ranges : Set.<Range>of()) {
            healer.get().heal(range, false, () -> {});
        }
        volume.log().update(stored -> stored.withCount(errors, errors > 0 && (unlocated || stored.unlocated())));
        if (healer.isPresent() && volume.log().read().unlocated()) {
            sweep.start(before.damage().isEmpty() ? RETRY : SWEEP_PAUSE, () -> sweep(volume));
        }
    }

    private void pollPool(VolumeRepair volume) throws HostException {
        if (System.nanoTime() - poolDueAt < 0) {
            return;
        }
        poolDueAt = System.nanoTime() + POOL_INTERVAL.toNanos();
        Optional<PoolRepair> pool = volume.pool();
        if (pool.isEmpty()) {
            return;
        }
        if (handled.isEmpty()) {
            pool.get().cleanUp();
        }
        PoolRepair.Errors errors = pool.get().errors();
        boolean retries = !volume.log().read().damage().isEmpty() && System.nanoTime() - retryAt >= 0;
        if (retries || (!errors.files().isEmpty() && !handled.equals(Optional.of(errors)))) {
            pool.get().healFiles(errors.files(), () -> {});
            retryAt = System.nanoTime() + RETRY.toNanos();
        }
        handled = Optional.of(errors);
    }

    private static boolean sweep(VolumeRepair volume) {
        try {
            LOG.info(
                    "Checking all of volume {}, because btrfs has counted errors",
                    volume.copy().name());
            if (volume.sweep(() -> {})) {
                volume.log().update(stored -> stored.withCount(stored.counted(), false));
            }
            return true;
        } catch (HostException e) {
            LOG.warn("Cannot check volume {}: {}", volume.copy().name(), e.getMessage());
            return false;
        }
    }

    private static List<Range> locate(String message, BtrfsLayout layout) throws HostException {
        Matcher found = LOCATED.matcher(message);
        String device = String.valueOf(layout.fs().device().getFileName());
        if (!found.find()) {
            return List.of();
        } else if (device.equals(found.group("disk"))) {
            return List.of(new Range(512 * number(found, "sector"), REQUEST_BYTES));
        } else if (device.equals(found.group("drbd"))) {
            return List.of(new Range(512 * number(found, "start"), 512 * number(found, "size")));
        } else if (!device.equals(found.group("btrfs"))) {
            return List.of();
        }
        return found.group("logical") != null
                ? layout.locate(number(found, "logical"), Mirror.PIECE)
                : layout.locate(new Reference(number(found, "root"), number(found, "inode"), number(found, "offset")));
    }

    private static long number(Matcher found, String group) {
        return Long.parseLong(found.group(group));
    }

    private static Optional<KernelLog> open() {
        try {
            return Optional.of(new KernelLog());
        } catch (IOException e) {
            LOG.warn("Damaged blocks can be found only by reading the whole volume: {}", e.getMessage());
            return Optional.empty();
        }
    }

    private List<String> readKernelLog() {
        synchronized (RECENT) {
            try {
                for (String message : KERNEL.isPresent() ? KERNEL.get().read() : List.<String>of()) {
                    if (LOCATED.matcher(message).find()) {
                        RECENT.add(message);
                        if (++total > REMEMBERED) {
                            RECENT.remove();
                        }
                    }
                }
            } catch (IOException e) {
                LOG.warn("Cannot read the kernel's log: {}", e.getMessage());
            }
            List<String> all = new ArrayList<>(RECENT);
            List<String> unseen = all.subList((int) Math.max(0, all.size() - (total - seen)), all.size());
            seen = total;
            return unseen;
        }
    }
}
