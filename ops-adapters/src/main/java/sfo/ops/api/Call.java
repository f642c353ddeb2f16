package sfo.ops.api;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The context of one adapter call.
 *
 * @param tag {@code saga/step}; passed to every command as {@code SFO_STEP}, so that a restarted agent can find and end
 *     leftover processes
 * @param deadlineNanos on the clock of {@link System#nanoTime()}, before any extension
 * @param progress receives short progress messages for the operator
 * @param extension see {@link #whileProgressing}
 */
public record Call(String tag, long deadlineNanos, Consumer<String> progress, Extension extension) {
    /** The counters that show a call's progress, and the time that progress has added to its deadline. */
    public static final class Extension {
        private final List<LongSupplier> counters;
        private final AtomicLong nanos;

        private Extension(List<LongSupplier> counters, AtomicLong nanos) {
            this.counters = counters;
            this.nanos = nanos;
        }
    }

    public Call(String tag, long deadlineNanos, Consumer<String> progress) {
        this(tag, deadlineNanos, progress, new Extension(List.of(), new AtomicLong()));
    }

    public static Call within(Duration limit) {
        return new Call("", System.nanoTime() + limit.toNanos(), line -> {});
    }

    public static Call of(String tag, Duration limit) {
        return new Call(tag, System.nanoTime() + limit.toNanos(), line -> {});
    }

    public Call withTag(String other) {
        return new Call(other, deadlineNanos, progress, extension);
    }

    public Call reportingTo(Consumer<String> listener) {
        return new Call(tag, deadlineNanos, listener, extension);
    }

    /**
     * A copy of this call whose deadline is extended by progress, for work that takes longer on a larger volume.
     * Whenever the counter advances, the timeout of the current command, storage daemon request or {@link #watch}
     * starts again. A command's own disk I/O also counts as progress. The added time also applies to the original call.
     *
     * @param bytes a running count of the bytes processed; must not block
     */
    public Call whileProgressing(LongSupplier bytes) {
        List<LongSupplier> counters =
                Stream.concat(extension.counters.stream(), Stream.of(bytes)).toList();
        return new Call(tag, deadlineNanos, progress, new Extension(counters, extension.nanos));
    }

    /** Like {@link #whileProgressing(LongSupplier)}, for commands that do their own disk I/O. */
    public Call whileProgressing() {
        return whileProgressing(() -> 0);
    }

    public boolean watchesProgress() {
        return !extension.counters.isEmpty();
    }

    /** Starts tracking the progress and deadline of one wait. */
    public ProgressWatch watch() {
        return new ProgressWatch(this, System::nanoTime);
    }

    long transferred() {
        return extension.counters.stream().mapToLong(LongSupplier::getAsLong).sum();
    }

    void extendTo(long deadline) {
        extension.nanos.accumulateAndGet(deadline - deadlineNanos, Math::max);
    }

    long nanosLeftAt(long now) {
        return Math.max(0, deadlineNanos + extension.nanos.get() - now);
    }

    /** This call with a deadline no later than {@code limit} from now, and without its progress counters. */
    public Call atMost(Duration limit) {
        long now = System.nanoTime();
        return new Call(tag, now + Math.min(nanosLeftAt(now), limit.toNanos()), progress);
    }

    /**
     * Extends the deadline by one second per request, so that a long series of requests to a slow server does not time
     * out. The caller must stop at the first request that times out.
     */
    public Call forSeriesOf(int requests) {
        return new Call(tag, deadlineNanos + Duration.ofSeconds(requests).toNanos(), progress, extension);
    }

    /** The time until the deadline; never negative. */
    public Duration left() {
        return Duration.ofNanos(nanosLeftAt(System.nanoTime()));
    }

    /** @throws HostException if the deadline has passed */
    public void check(String doing) throws HostException {
        if (left().isZero()) {
            throw new HostException("timed out while " + doing);
        }
    }
}
