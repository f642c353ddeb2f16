package sfo.ops.health;

import java.time.Duration;

/**
 * Decides whether a volume is in use, so that probes let an idle disk spin down. A probe's own write causes a little
 * more I/O for up to 150 s on XFS, which must not count as use. Times are monotonic nanoseconds.
 */
final class IdleDisk {
    static final Duration AWAKE = Duration.ofMinutes(10);
    static final Duration SETTLE = Duration.ofMinutes(3);
    /** The most sectors that the probes themselves can transfer in one interval. Anything more counts as use. */
    static final long NOISE = 2048;

    enum Use {
        IDLE,
        /** There was a little I/O, which may be a client's or the last probe's. */
        DOUBTFUL,
        IN_USE
    }

    private long usedAt;
    private long probedAt;
    private long sectors;

    IdleDisk(long now) {
        usedAt = now;
        probedAt = now;
    }

    /** @param counter a value that changes by the number of sectors transferred to or from the volume */
    Use use(long counter, long now) {
        long change = Math.abs(counter - sectors);
        sectors = counter;
        if (change > NOISE || (change > 0 && now - probedAt > SETTLE.toNanos())) {
            usedAt = now;
        }
        return now - usedAt < AWAKE.toNanos() ? Use.IN_USE : change > 0 ? Use.DOUBTFUL : Use.IDLE;
    }

    /** After a write that causes no later I/O. */
    void onWrittenQuietly(long counter) {
        sectors = counter;
    }

    void onProbed(long counter, long now) {
        sectors = counter;
        probedAt = now;
    }
}
