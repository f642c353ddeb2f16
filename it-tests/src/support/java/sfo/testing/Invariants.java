package sfo.testing;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.Callable;

/** Watches conditions that must hold all the time. */
public final class Invariants {
    private Invariants() {}

    /**
     * Fails at the first violation. Awaitility's {@code during} would start again and then report a timeout, which CI
     * repeats.
     */
    public static void holdsFor(Duration time, String description, Callable<Boolean> invariant) {
        await(description).during(time).atMost(time.plusMinutes(1)).until(() -> {
            if (!invariant.call()) {
                throw new AssertionError("violated: " + description);
            }
            return true;
        });
    }
}
