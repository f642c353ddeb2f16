package sfo.ops.volume.qemu.facts;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import sfo.protocol.model.Timings;

/**
 * Detects a replica that stays connected but completes no request. TCP timeouts miss this: a host with a hung disk still
 * answers keepalives, and QEMU reconnects endlessly over a path that drops only large packets. Also spaces out
 * resyncs that keep stalling or failing. Times are monotonic nanoseconds.
 */
public final class StallWatch {
    private static final Duration REMEMBERED = Duration.ofMinutes(10);
    private static final Duration PAUSE = Duration.ofMinutes(1);
    private static final Duration FIRST_RETRY = Duration.ofSeconds(1);
    private static final Duration LONGEST_RETRY = Duration.ofSeconds(30);

    private String connection = "";
    private long transferred;
    private OptionalLong waitingSince = OptionalLong.empty();
    private OptionalLong lastStall = OptionalLong.empty();
    private OptionalLong usedAt = OptionalLong.empty();
    private OptionalLong wokenAt = OptionalLong.empty();
    private OptionalLong lastFailure = OptionalLong.empty();
    private long retryNanos;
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

    /** Records a failed resync. The first failure is retried at once. The pause then doubles from one second. */
    public void onResyncFailed(long now) {
        retryNanos =
                lastFailure.isEmpty() ? 0 : Math.clamp(2 * retryNanos, FIRST_RETRY.toNanos(), LONGEST_RETRY.toNanos());
        lastFailure = OptionalLong.of(now);
    }

    public void forgetFailures() {
        lastFailure = OptionalLong.empty();
    }

    /** Why to postpone the next resync. Each failing attempt reads the primary's disk, or stalls clients again. */
    public Optional<String> whyPause(long now) {
        if (isWithin(lastFailure, Duration.ofNanos(retryNanos), now)) {
            return Optional.of("the resync failed repeatedly; the next attempt follows within "
                    + LONGEST_RETRY.toSeconds() + " s");
        }
        return repeated && isWithin(lastStall, PAUSE, now)
                ? Optional.of("the replica stalled repeatedly; the next attempt follows within a minute")
                : Optional.empty();
    }

    public void endPause() {
        repeated = false;
    }

    private static boolean isWithin(OptionalLong since, Duration limit, long now) {
        return since.isPresent() && now - since.getAsLong() < limit.toNanos();
    }
}
