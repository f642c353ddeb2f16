package sfo.it.cluster;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/** Polls conditions. An exception or a failed assertion in a condition ends the wait at once, and is not a timeout. */
public final class Wait {
    /** Longer than the default NFS grace period and a client's back-off together. */
    public static final Duration LIMIT = Duration.ofSeconds(Long.getLong("sfo.wait.seconds", 180));

    private Wait() {}

    public static void until(String description, Callable<Boolean> condition) {
        until(description, LIMIT, condition, met -> met);
    }
    /** Polls until a value satisfies the predicate, and returns that value. A timeout reports the last value seen. */
    public static <T> T until(String description, Callable<T> probe, Predicate<T> wanted) {
        return until(description, LIMIT, probe, wanted);
    }

    public static <T> T until(String description, Duration limit, Callable<T> probe, Predicate<T> wanted) {
        long began = System.nanoTime();
        long deadline = began + limit.toNanos();
        while (true) {
            long asked = System.nanoTime();
            T value = Unchecked.get(probe);
            if (wanted.test(value)) {
                return value;
            }
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError(
                        "not within " + limit.toSeconds() + " s: " + description + "; last seen: " + value,
                        new TimeoutException());
            }
            // Poll less often if the probe is slow or the wait is long. Otherwise a slow machine would spend all its
            // time answering probes.
            long took = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - asked);
            long factor = asked - began < TimeUnit.SECONDS.toNanos(2) ? 3 : 15;
            Unchecked.run(() -> Thread.sleep(Math.max(100, Math.min(factor * took, 1000))));
        }
    }
}
