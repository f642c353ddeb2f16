package sfo.ops.volume.qemu.commands;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Comparison.Range;
import sfo.ops.volume.Comparison.Screen;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.ResyncProgress;

/**
 * Finds the ranges in which a non-empty replica differs from its primary. Used when no bitmap records these ranges,
 * such as after a primary's failure or an interrupted copy. Each appliance reads its own disk, and only checksums are
 * sent. A bitmap tracks the writes made in the meantime.
 *
 * @param begun the record at the start of the resync
 * @param stopped whether to stop; polled while waiting for the replica
 */
record Differences(
        CoreDaemon core, QemuDisk local, MirrorRecord begun, Mirror.OtherSide there, BooleanSupplier stopped) {
    private static final Logger LOG = LoggerFactory.getLogger(Differences.class);

    /** Pieces per batch. A stop request waits for at most one batch. */
    private static final int AT_ONCE = 128;
    /**
     * The number of consecutive unreadable batches after which the comparison fails. Below this limit, an unreadable
     * batch is treated as different, and copied.
     */
    private static final int REFUSALS = 3;

    /**
     * Compares the replicas in batches, and marks the differing ranges for copying. Returns false if they cannot be compared.
     * Either way, all that will be overwritten has passed the screen.
     */
    boolean mark(Consumer<ResyncProgress> progress, Call call) throws HostException {
        String name = begun.group() + "/" + begun.volume().name();
        long all = begun.volume().bytes();
        long found = 0;
        long at = 0;
        Screen screen = there.screen(begun.since());
        try {
            for (int refusals = 0; at < all; ) {
                Range batch = new Range(at, Math.min((long) AT_ONCE * Mirror.PIECE, all - at));
                List<Range> differ = List.of(batch);
                try {
                    differ = differ(at / Mirror.PIECE, call);
                    refusals = 0;
                } catch (HostException e) {
                    refusals++;
                    if (stopped.getAsBoolean() || refusals == REFUSALS || local.hasReadErrors(begun.volume())) {
                        throw e;
                    }
                }
                progress.accept(ResyncProgress.comparing(batch.end(), all));
                if (!differ.isEmpty()) {
                    screen(screen, differ);
                    core.mark(Bitmaps.DIFFERENT, differ, all, call);
                }
                at = batch.end();
                found += differ.stream().mapToLong(Range::bytes).sum();
            }
            await(() -> screen.finish(this::requireRunning));
            LOG.info("{}: {} of {} MiB differ", name, found >> 20, all >> 20);
            return true;
        } catch (HostException e) {
            if (local.hasReadErrors(begun.volume())) {
                // Do not fall back to a full copy. It would fail too, after overwriting part of the replica.
                throw e;
            }
            if (!stopped.getAsBoolean()) {
                screen(screen, List.of(new Range(at, all - at)));
                await(() -> screen.finish(this::requireRunning));
                LOG.warn("Falling back to a full resync of {}: {}", name, e.getMessage());
            }
            return false;
        } finally {
            screen.close();
        }
    }

    private List<Range> differ(long first, Call call) throws HostException {
        // Read the local disk while the replica reads its own.
        FutureTask<List<Long>> asked = start(() -> there.sums(first, AT_ONCE));
        List<Long> mine = local.sums(begun.volume(), first, AT_ONCE, call);
        List<Long> theirs = answer(asked);
        if (mine.size() != theirs.size()) {
            throw new HostException("the primary and the replica differ in size");
        }
        List<Range> differ = new ArrayList<>();
        for (int i = 0; i < mine.size(); i++) {
            if (!mine.get(i).equals(theirs.get(i))) {
                long at = (first + i) * Mirror.PIECE;
                differ.add(new Range(at, Math.min(Mirror.PIECE, begun.volume().bytes() - at)));
            }
        }
        return differ;
    }

    /** Checks the blocks that a delta is about to overwrite. */
    void screenMarked(Call call) throws HostException {
        screen(
                there.screen(begun.since())::repair,
                core.marked(Bitmaps.DIFFERENT, begun.volume().bytes(), call));
    }

    private void screen(Screen screen, List<Range> ranges) throws HostException {
        List<Range> joined = new ArrayList<>();
        for (Range range : ranges) {
            boolean adjacent =
                    !joined.isEmpty() && joined.get(joined.size() - 1).end() == range.at();
            long at = adjacent ? joined.remove(joined.size() - 1).at() : range.at();
            joined.add(new Range(at, range.end() - at));
        }
        await(() -> {
            for (Range range : joined) {
                screen.beforeOverwrite(range, this::requireRunning);
            }
        });
    }

    /** A stop request does not wait for the work, which may wait for the replica. */
    private void await(VolumeLock.Action work) throws HostException {
        answer(start(() -> {
            work.run();
            return true;
        }));
    }

    private <T> FutureTask<T> start(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.ofPlatform()
                .daemon()
                .name("comparison of " + begun.volume().name())
                .start(task);
        return task;
    }

    private void requireRunning() throws HostException {
        if (stopped.getAsBoolean()) {
            throw new HostException("the comparison with the replica was stopped");
        }
    }

    private <T> T answer(FutureTask<T> asked) throws HostException {
        while (true) {
            requireRunning();
            try {
                return asked.get(50, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                // Check for a stop request, and keep waiting.
            } catch (ExecutionException e) {
                if (e.getCause() instanceof HostException refused) {
                    throw refused;
                }
                throw new HostException(String.valueOf(e.getMessage()), e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new HostException("the agent is shutting down", e);
            }
        }
    }
}
