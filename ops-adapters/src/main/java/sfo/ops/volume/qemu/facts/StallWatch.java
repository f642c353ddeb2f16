package sfo.ops.volume.qemu.facts;

import java.time.Duration;
import java.util.OptionalLong;
import sfo.protocol.model.Timings;

/**
 * Detects a replica that stays connected but completes no request. TCP timeouts miss this: a host with a hung disk still
 * answers keepalives, and QEMU reconnects endlessly over a path that drops only large packets. Times are monotonic
 * nanoseconds.
 */
public final class StallWatch {
    private static final Duration REMEMBERED = Duration.ofMinutes(10);
    private static final Duration PAUSE = Duration.ofMinutes(1);

    private String connection = "";
    private long transferred;
    private OptionalLong waitingSince = OptionalLong.empty();
    private OptionalLong lastStall = OptionalLong.empty();
    private OptionalLong usedAt = OptionalLong.empty();
    private OptionalLong wokenAt = OptionalLong.empty();
    private boolean repeated;
    private boolean stalled;

    /**
     * Takes one sample and returns whether the replica is stalled. Allows extra time after an idle period, because the
     * replica's disk may have to spin up.
     *
     * @param socket identifies the connection, so that a new connection's handshake does not count as progress
     * @param waiting whether a request is outstanding
     */
    public boolean sample(String socket, long bytes, boolean waiting, long now) {
        boolean progress = socket.equals(connection) && bytes != transferred;
        if (!socket.equals(connection)) {
            usedAt = OptionalLong.of(now);
        } else if (waiting || progress) {
            wokenAt = isWithin(usedAt, Timings.SPIN_DOWN, now) ? wokenAt : OptionalLong.of(now);
            usedAt = OptionalLong.of(now);
        }
        connection = socket;
        transferred = bytes;
        if (!waiting || progress) {
            reset();
        }
        if (waiting && waitingSince.isEmpty()) {
            waitingSince = OptionalLong.of(now);
        }
        boolean spinsUp = isWithin(wokenAt, Timings.SPIN_UP.plus(Timings.PRIMARY_TIMEOUT), now);
        if (waiting && !stalled && !spinsUp && !isWithin(waitingSince, Timings.PRIMARY_TIMEOUT, now)) {
            stalled = true;
            repeated = stalledRecently(now);
            lastStall = OptionalLong.of(now);
        }
        return stalled;
    }

    public void reset() {
        waitingSince = OptionalLong.empty();
        stalled = false;
    }

    public boolean isWaiting() {
        return waitingSince.isPresent();
    }

    public boolean stalledRecently(long now) {
        return isWithin(lastStall, REMEMBERED, now);
    }

    /** Whether to postpone the next resync, because each failing attempt stalls clients again. */
    public boolean shouldPause(long now) {
        return repeated && isWithin(lastStall, PAUSE, now);
    }

    public void endPause() {
        repeated = false;
    }

    private static boolean isWithin(OptionalLong since, Duration limit, long now) {
        return since.isPresent() && now - since.getAsLong() < limit.toNanos();
    }
}
