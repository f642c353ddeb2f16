package sfo.ops.api;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * Tracks the deadline of one wait within a {@link Call}. Progress resets the remaining time to its value at the start
 * of the wait. It never grants more, so a loop that retries a failing command still times out. Use it from one thread
 * at a time.
 */
public final class ProgressWatch {
    /**
     * An I/O rate, in bytes per second, that is too low to count as progress. Health probes and status files alone can
     * cause this much I/O.
     */
    private static final long NOISE = 16 << 10;

    private static final long LEAST_PROGRESS = 1 << 20;

    private static final long LONGEST_INTERVAL = Duration.ofSeconds(1).toNanos();

    private final Call call;
    private final LongSupplier clock;
    private final long allowed;
    private final long interval;
    private final long leastProgress;
    private long sampledAt;
    private OptionalLong mark = OptionalLong.empty();

    /** A blocking wait with a timeout, such as {@link Process#waitFor(long, TimeUnit)}. */
    @FunctionalInterface
    public interface TimedWait {
        boolean endsWithin(long nanos) throws InterruptedException;
    }

    ProgressWatch(Call call, LongSupplier clock) {
        this.call = call;
        this.clock = clock;
        this.sampledAt = clock.getAsLong();
        this.allowed = call.nanosLeftAt(sampledAt);
        this.interval = Math.min(LONGEST_INTERVAL, allowed / 4);
        this.leastProgress = Math.max(LEAST_PROGRESS, NOISE * TimeUnit.NANOSECONDS.toSeconds(allowed));
    }

    /** Reports progress that no counter shows. */
    public void onProgress() {
        call.extendTo(clock.getAsLong() + allowed);
    }

    /**
     * Whether the deadline has passed. Call it at least once a second. The progress counters are sampled at intervals,
     * so a short wait never reads them.
     */
    public boolean hasExpired() {
        long now = clock.getAsLong();
        if (call.watchesProgress() && now - sampledAt >= interval) {
            sampledAt = now;
            long bytes = call.transferred();
            if (mark.isEmpty()) {
                mark = OptionalLong.of(bytes);
            } else if (Math.abs(bytes - mark.getAsLong()) >= leastProgress) {
                mark = OptionalLong.of(bytes);
                onProgress();
            }
        }
        return call.nanosLeftAt(now) == 0;
    }

    /** Like {@link Call#check}, for each round of a polling loop. */
    public void check(String doing) throws HostException {
        if (hasExpired()) {
            throw new HostException("timed out while " + doing);
        }
    }

    /** Returns whether the wait ended before the deadline. */
    public boolean await(TimedWait wait) throws InterruptedException {
        do {

            if (wait.endsWithin(nextWait())) {
                return true;
            }
        } while (!hasExpired());
        return false;
    }

    /** Like {@link Future#get(long, TimeUnit)}, until the deadline. */
    public <T> T get(Future<T> future) throws InterruptedException, ExecutionException, TimeoutException {
        while (true) {
            try {
                return future.get(nextWait(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                if (hasExpired()) {
                    throw e;
                }
            }
        }
    }

    private long nextWait() {
        long left = call.nanosLeftAt(clock.getAsLong());
        return call.watchesProgress() ? Math.min(left, interval) : left;
    }
}
