package sfo.ops.volume.qemu.facts;

import java.time.Duration;

/**
 * Spaces out resyncs that keep failing, as they do while the replica's disk is dead. Each attempt reads the primary's
 * disk. Times are monotonic nanoseconds.
 */
public final class RetryPause {
    public static final Duration LONGEST = Duration.ofSeconds(30);

    private long pause;
    private long lastFailure;
    private boolean failed;

    /** Records a failed resync. The first failure is retried at once. The pause then doubles from one second. */
    public void onFailure(long now) {
        if (failed) {
            pause = Math.min(LONGEST.toNanos(), Math.max(Duration.ofSeconds(1).toNanos(), 2 * pause));
        }
        failed = true;
        lastFailure = now;
    }

    public void reset() {
        failed = false;
        pause = 0;
    }

    public boolean shouldPause(long now) {
        return failed && now - lastFailure < pause;
    }
}
