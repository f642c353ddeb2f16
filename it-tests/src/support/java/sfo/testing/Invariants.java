package sfo.testing;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.time.Duration;
import java.util.concurrent.Callable;

/**
 * Assertions over a period of time. They throw assertion errors instead of timeouts, because CI retries a test that
 * times out, and a retry could hide the violation.
 */
public final class Invariants {
    private Invariants() {}

    /** Fails at the first violation. */
    public static void holdsFor(Duration time, String description, Callable<Boolean> invariant) {
        if (becomesTrue(time, () -> !invariant.call())) {
            throw new AssertionError("violated: " + description);
        }
    }

    /**
     * Asserts that the product reaches a result by itself within the limit. Use it when no event signals when to check.
     */
    public static void holdsWithin(Duration limit, String description, Callable<Boolean> result) {
        if (!becomesTrue(limit, result)) {
            throw new AssertionError("still false after " + limit.toSeconds() + " s: " + description);
        }
    }

    /** Whether the condition becomes true in time. It is checked once more after the time has passed. */
    private static boolean becomesTrue(Duration time, Callable<Boolean> condition) {
        long end = System.nanoTime() + time.toNanos();
        while (true) {
            boolean last = System.nanoTime() - end >= 0;
            boolean met = assertDoesNotThrow(condition::call);
            if (met || last) {
                return met;
            }
            assertDoesNotThrow(() -> Thread.sleep(100));
        }
    }
}
