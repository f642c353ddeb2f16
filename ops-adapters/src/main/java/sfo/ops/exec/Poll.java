package sfo.ops.exec;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

/**
 * Waits for a state of the host that no event announces. The pause between two tests is a twentieth of the wait so far,
 * within the two limits. An interrupt ends the wait with an exception.
 */
public record Poll(Duration shortest, Duration longest) {
    /** For what usually happens within a few milliseconds, while clients wait. */
    public static final Poll QUICKLY = every(Duration.ofMillis(4));

    @FunctionalInterface
    public interface Condition {
        /** May act, and may throw to end the wait early. */
        boolean holds() throws HostException;
    }

    public static Poll every(Duration interval) {
        return new Poll(interval, interval);
    }

    /** @throws HostException if the call's deadline passes first */
    public void until(Call call, String doing, Condition done) throws HostException {
        if (!within(call, done)) {
            throw new HostException("timed out while " + doing);
        }
    }

    /** Whether the condition holds by the call's deadline. It is tested at least once. */
    public boolean within(Call call, Condition done) throws HostException {
        long began = System.nanoTime();
        while (!done.holds()) {
            if (call.left().isZero()) {
                return false;
            }
            sleep(Math.max(shortest.toNanos(), Math.min((System.nanoTime() - began) / 20, longest.toNanos())));
        }
        return true;
    }

    /** Sleeps once, for a loop that has its own conditions. */
    public void pause() throws HostException {
        sleep(shortest.toNanos());
    }

    private static void sleep(long nanos) throws HostException {
        try {
            TimeUnit.NANOSECONDS.sleep(nanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted while waiting", e);
        }
    }
}
