package sfo.agent.rules.member.handover;

import java.util.Optional;
import java.util.Set;
import sfo.agent.rules.member.election.Voters;
import sfo.protocol.model.Claim;

/** The states of the giver after it has released the resources. Times are by the monotonic clock. */
public sealed interface GiverState {
    record Idle() implements GiverState {}

    /** The giver opens its targets, sends the offer and waits for the receiver's request. */
    record Offering(Offer offer, long deadline) implements GiverState {}

    /** The saga is storing the permit, which is sent only afterwards (I3). */
    record StoringPermit(Offer offer, long deadline) implements GiverState {}

    /** The receiver may be starting the group. */
    record Permitted(Offer offer, long deadline) implements GiverState {}

    /**
     * The permit and any lease have run out, and the outcome is unknown. The receiver is probed at each deadline.
     *
     * @param votes the voters that agree to revoke the permit
     * @param mayLackWrites whether the receiver may have run after its mirror to this appliance ended
     * @param undecided whether the operator was told that the outcome cannot be determined
     */
    record Expired(Offer offer, long deadline, Set<String> votes, boolean mayLackWrites, boolean undecided, Fence fence)
            implements GiverState {
        Expired withDeadline(long next) {
            return new Expired(offer, next, votes, mayLackWrites, undecided, fence);
        }

        Expired withVote(String voter) {
            return new Expired(offer, deadline, Voters.with(votes, voter), mayLackWrites, undecided, fence);
        }

        Expired asUndecided(boolean mirrorLost) {
            return new Expired(offer, deadline, votes, mayLackWrites || mirrorLost, true, fence);
        }

        Expired withFence(Fence next) {
            return new Expired(offer, deadline, votes, mayLackWrites, undecided, next);
        }
    }

    /** The state of fencing an unresponsive receiver. Fencing is attempted only once. */
    enum Fence {
        NONE,
        RUNNING,
        OFF,
        FAILED
    }

    /**
     * The permit was not used. The giver keeps track of it until a higher claim is stored, to avoid confirming the
     * receiver's claim in the meantime.
     */
    record Revoked(Claim permit) implements GiverState {}

    /** The offer whose outcome is still open. */
    default Optional<Offer> open() {
        return Optional.ofNullable(
                this instanceof Offering s
                        ? s.offer()
                        : this instanceof StoringPermit s
                                ? s.offer()
                                : this instanceof Permitted s
                                        ? s.offer()
                                        : this instanceof Expired s ? s.offer() : null);
    }
}
