package sfo.ops.api;

import java.time.Duration;
import java.util.function.Consumer;

/**
 * The context of one adapter call.
 *
 * @param tag {@code saga/step}; passed to every command as {@code SFO_STEP}, so that a restarted agent can find and end
 *     leftover processes
 * @param deadlineNanos on the clock of {@link System#nanoTime()}
 * @param progress receives short progress messages for the operator
 */
public record Call(String tag, long deadlineNanos, Consumer<String> progress) {
    public static Call within(Duration limit) {
        return new Call("", System.nanoTime() + limit.toNanos(), line -> {});
    }

    public static Call of(String tag, Duration limit) {
        return new Call(tag, System.nanoTime() + limit.toNanos(), line -> {});
    }

    /** This call with a deadline no later than {@code limit} from now. */
    public Call atMost(Duration limit) {
        return left().compareTo(limit) <= 0 ? this : new Call(tag, System.nanoTime() + limit.toNanos(), progress);
    }

    /**
     * Extends the deadline by one second per request, so that a slow server has time as long as it answers. The series
     * must end at the first request that times out.
     */
    public Call forSeriesOf(int requests) {
        return new Call(tag, deadlineNanos + Duration.ofSeconds(requests).toNanos(), progress);
    }

    /** The time until the deadline; never negative. */
    public Duration left() {
        return Duration.ofNanos(Math.max(0, deadlineNanos - System.nanoTime()));
    }

    /** @throws HostException if the deadline has passed */
    public void check(String doing) throws HostException {
        if (left().isZero()) {
            throw new HostException("timed out while " + doing);
        }
    }
}
