package sfo.ops.volume.qemu.facts;

import java.util.OptionalLong;
import sfo.protocol.model.Timings;

/**
 * Proves that the replica has every write that a primary acknowledged before its daemon failed. QEMU holds writes for
 * {@link Timings#WRITE_HOLD} after it loses a link. The replica is therefore complete if the primary stopped within
 * that time after the link was last seen alive. Times are monotonic nanoseconds.
 */
public final class LinkEvidence {
    private OptionalLong seenAt = OptionalLong.empty();
    private OptionalLong stoppedAt = OptionalLong.empty();

    public synchronized void onLinkSeen(long now) {
        if (stoppedAt.isEmpty()) {
            seenAt = OptionalLong.of(now);
        }
    }

    /** Records the time at which the volume stopped acknowledging writes. */
    public synchronized void onStopped(long now) {
        if (stoppedAt.isEmpty()) {
            stoppedAt = OptionalLong.of(now);
        }
    }

    public synchronized void reset() {
        seenAt = OptionalLong.empty();
        stoppedAt = OptionalLong.empty();
    }

    public synchronized boolean vouches(long now) {
        return seenAt.isPresent() && stoppedAt.orElse(now) - seenAt.getAsLong() < Timings.WRITE_HOLD.toNanos();
    }
}
