package sfo.agent.rules.member.handover;

import java.util.Optional;
import sfo.protocol.model.Claim;

/**
 * The giver's state. Times are by the monotonic clock.
 *
 * @param resendAt when to send the permit again
 * @param backupDueAt when the last receiver must have sent a config backup
 */
public record GiverMemory(GiverState state, long resendAt, long backupDueAt) {
    public static GiverMemory fresh(long nanos) {
        return new GiverMemory(new GiverState.Idle(), nanos, nanos);
    }

    /** The claim of a permit that was granted and is neither used nor superseded yet, or NONE. */
    public Claim permit() {
        if (state instanceof GiverState.Revoked revoked) {
            return revoked.permit();
        }
        boolean granted = state instanceof GiverState.Permitted || state instanceof GiverState.Expired;
        return granted ? state.open().orElseThrow().claim() : Claim.NONE;
    }

    /** The handover that waits for its receiver or for {@code sfo resolve}. */
    public Optional<GiverState.Expired> undecided() {
        return state instanceof GiverState.Expired expired && expired.undecided()
                ? Optional.of(expired)
                : Optional.empty();
    }
}
