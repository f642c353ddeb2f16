package sfo.ops.volume.qemu.link;

import java.util.OptionalLong;
import sfo.protocol.model.Timings;

/**
 * Shows that a primary whose daemon has failed acknowledged no write without its replica. QEMU holds writes for {@link
 * Timings#WRITE_HOLD} after it loses a link, so it cannot have done so if it stopped sooner than that after the link
 * was last seen. Times are monotonic nanoseconds.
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
