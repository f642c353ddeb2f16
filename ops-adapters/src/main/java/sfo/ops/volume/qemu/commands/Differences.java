package sfo.ops.volume.qemu.commands;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Comparison.Range;
import sfo.ops.volume.Comparison.Screen;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.disk.DiskErrors;

/**
 * Finds the ranges in which a non-empty replica differs from its primary. Used when no bitmap records these ranges,
 * such as after a primary's failure or an interrupted copy. Each appliance reads its own disk, and only checksums are
 * sent. A bitmap tracks the writes made in the meantime.
 */
public record Differences(Backing here, DiskErrors errors, Mirror.OtherSide there) {
    /** Pieces per batch. A stop request waits for at most one batch. */
    private static final int AT_ONCE = 128;
    /**
     * The number of consecutive unreadable batches after which the comparison fails. Below this limit, an unreadable
     * batch is treated as different, and copied.
     */
    private static final int REFUSALS = 3;

    /** Receives the end offset and the differing ranges of each batch. */
    @FunctionalInterface
    interface Part {
        void compared(long end, List<Range> differ) throws HostException;
    }

    /**
     * Compares the volume in batches, and passes each result to {@code part}.
     *
     * @param stopped whether to stop; polled while waiting for the replica
     */
    void find(BooleanSupplier stopped, Part part, Call call) throws HostException {
        long all = here.volume().bytes();
        long step = (long) AT_ONCE * Mirror.PIECE;
        int refusals = 0;
        for (long at = 0; at < all; at += step) {
            List<Range> differ;
            try {
                differ = differ(at / Mirror.PIECE, stopped, call);
                refusals = 0;
            } catch (HostException e) {
                refusals++;
                if (stopped.getAsBoolean() || refusals == REFUSALS || isSourceUnreadable()) {
                    throw e;
                }
                differ = List.of(new Range(at, Math.min(step, all - at)));
            }
            part.compared(Math.min(all, at + step), differ);
        }
    }

    boolean isSourceUnreadable() {
        return errors.has(here.path(), DiskErrors.Failure.READ);
    }

    /** Like {@link Backing#sums}, but also records a disk read error in {@code errors}. */
    public static List<Long> sums(Backing backing, DiskErrors errors, long first, int count, Call call)
            throws HostException {
        try {
            return backing.sums(first, count, call);
        } catch (HostException e) {
            // Subclasses of IOException indicate a failed open or an interrupt, not a disk error.
            if (e.getCause() instanceof IOException cause && cause.getClass() == IOException.class) {
                errors.record(backing.path(), DiskErrors.Failure.READ, cause.getMessage() + " on a read");
            }
            throw e;
        }
    }

    private List<Range> differ(long first, BooleanSupplier stopped, Call call) throws HostException {
        // Read the local disk while the replica reads its own.
        FutureTask<List<Long>> asked = start(() -> there.sums(first, AT_ONCE));
        List<Long> mine = sums(here, errors, first, AT_ONCE, call);
        List<Long> theirs = answer(asked, stopped);
        if (mine.size() != theirs.size()) {
            throw new HostException("the primary and the replica differ in size");
        }
        List<Range> differ = new ArrayList<>();
        for (int i = 0; i < mine.size(); i++) {
            if (!mine.get(i).equals(theirs.get(i))) {
                long at = (first + i) * Mirror.PIECE;
                differ.add(new Range(at, Math.min(Mirror.PIECE, here.volume().bytes() - at)));
            }
        }
        return differ;
    }

    /** Passes the ranges through the screen. A stop request does not wait for the screen, which may wait for the replica. */
    void screen(Screen screen, List<Range> ranges, BooleanSupplier stopped) throws HostException {
        List<Range> joined = new ArrayList<>();
        for (Range range : ranges) {
            boolean adjacent =
                    !joined.isEmpty() && joined.get(joined.size() - 1).end() == range.at();
            long at = adjacent ? joined.remove(joined.size() - 1).at() : range.at();
            joined.add(new Range(at, range.end() - at));
        }
        answer(
                start(() -> {
                    for (Range range : joined) {
                        screen.beforeOverwrite(range, () -> requireRunning(stopped));
                    }
                    return true;
                }),
                stopped);
    }

    void finish(Screen screen, BooleanSupplier stopped) throws HostException {
        answer(
                start(() -> {
                    screen.finish(() -> requireRunning(stopped));
                    return true;
                }),
                stopped);
    }

    private <T> FutureTask<T> start(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.ofPlatform()
                .daemon()
                .name("comparison of " + here.volume().name())
                .start(task);
        return task;
    }

    private static void requireRunning(BooleanSupplier stopped) throws HostException {
        if (stopped.getAsBoolean()) {
            throw new HostException("the comparison with the replica was stopped");
        }
    }

    private static <T> T answer(FutureTask<T> asked, BooleanSupplier stopped) throws HostException {
        while (true) {
            requireRunning(stopped);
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
