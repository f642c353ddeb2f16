package sfo.agent.rules.member.tiebreaker;

import java.util.Optional;
import sfo.agent.rules.member.core.Input;

/**
 * Nothing of this is stored, because a token ends with the connection that it names. Times are by the monotonic clock.
 *
 * @param share the last observation of the share
 * @param number distinguishes this member's tickets on one connection
 * @param theirs the peer's ticket; empty if there is none
 * @param changedAt when {@code theirs} last changed
 * @param answeredAt when this member sent the last heartbeat that the peer has answered
 * @param peerIdle whether the peer's last heartbeat would let this member resume the group
 * @param heldSince since when writes have waited for the peer's vote
 */
public record TiebreakerMemory(
        Input.ShareObserved share,
        long number,
        String theirs,
        TokenState state,
        long changedAt,
        long answeredAt,
        boolean peerIdle,
        Optional<Long> heldSince) {
    public static TiebreakerMemory fresh(long nanos) {
        return new TiebreakerMemory(
                Input.ShareObserved.NOTHING, 0, "", TokenState.NONE, nanos, nanos, false, Optional.empty());
    }
}
