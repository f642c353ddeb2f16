package sfo.agent.rules.member;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Target;

/**
 * The in-memory state of both sides of a handover permit. It is lost when the agent stops.
 *
 * @param receivingFrom the appliance that permitted this one to serve, while that saga is in progress
 * @param takenBack the revoked permit, until the higher claim is stored; its receiver must not be confirmed until then
 * @param unknown whether a permit has expired and it cannot be determined whether it was used
 * @param resendAt when to send the permit again, by the monotonic clock
 * @param passesUntil until when, by the monotonic clock, a group received under a permit passes frames without
 *     confirmation
 */
public record HandOver(
        Optional<Giving> giving,
        Optional<Asking> asking,
        Optional<String> receivingFrom,
        Claim takenBack,
        boolean unknown,
        long resendAt,
        long passesUntil) {
    /**
     * The giver's side.
     *
     * @param permitted whether the permit is stored, and so may have been sent
     * @param deadline by the monotonic clock
     * @param ranOut whether the permit has, and lasts no longer for anybody who asks
     * @param votes who agrees that the permit is taken back, once its receiver was proved dead
     * @param movedBy who asked for the move; empty for an undo
     * @param mayLackWrites whether the receiver may have been running after its mirror to this appliance ended
     */
    public record Giving(
            String saga,
            String to,
            Claim claim,
            List<Target> targets,
            boolean permitted,
            String nonce,
            long deadline,
            boolean ranOut,
            Set<String> votes,
            Optional<Operator> movedBy,
            boolean mayLackWrites) {
        Giving withoutReplica() {
            return new Giving(saga, to, claim, targets, permitted, nonce, deadline, ranOut, votes, movedBy, true);
        }

        Giving ranOut(long newDeadline) {
            return new Giving(
                    saga, to, claim, targets, permitted, nonce, newDeadline, true, votes, movedBy, mayLackWrites);
        }

        Giving open(List<Target> at, long newDeadline) {
            return new Giving(
                    saga, to, claim, at, permitted, nonce, newDeadline, ranOut, votes, movedBy, mayLackWrites);
        }

        Giving asked(String by, long newDeadline) {
            return new Giving(
                    saga, to, claim, targets, permitted, by, newDeadline, ranOut, votes, movedBy, mayLackWrites);
        }

        Giving permitted(long newDeadline) {
            return new Giving(
                    saga, to, claim, targets, true, nonce, newDeadline, ranOut, votes, movedBy, mayLackWrites);
        }

        Giving votes(Set<String> those) {
            return new Giving(
                    saga, to, claim, targets, permitted, nonce, deadline, ranOut, those, movedBy, mayLackWrites);
        }
    }

    /** The receiver's side: what it asked last, also while it works under the permit that it was given. */
    public record Asking(String from, Claim claim, String nonce, long askedAt) {}

    static HandOver none(long nanos) {
        return new HandOver(Optional.empty(), Optional.empty(), Optional.empty(), Claim.NONE, false, nanos, nanos);
    }

    /** The claim of a permit that was given and is neither used nor superseded yet, or NONE. */
    Claim permit() {
        return giving.filter(Giving::permitted).map(Giving::claim).orElse(takenBack);
    }

    HandOver giving(Giving now) {
        return new HandOver(Optional.of(now), asking, receivingFrom, takenBack, unknown, resendAt, passesUntil);
    }

    HandOver given(Claim back) {
        return new HandOver(Optional.empty(), asking, receivingFrom, back, false, resendAt, passesUntil);
    }

    HandOver settled() {
        return new HandOver(giving, asking, receivingFrom, Claim.NONE, unknown, resendAt, passesUntil);
    }

    HandOver asking(Optional<Asking> now) {
        return new HandOver(giving, now, receivingFrom, takenBack, unknown, resendAt, passesUntil);
    }

    HandOver receiving(String from) {
        return new HandOver(giving, asking, Optional.of(from), takenBack, unknown, resendAt, passesUntil);
    }

    HandOver notKnown() {
        return new HandOver(giving, asking, receivingFrom, takenBack, true, resendAt, passesUntil);
    }

    HandOver resend(long at) {
        return new HandOver(giving, asking, receivingFrom, takenBack, unknown, at, passesUntil);
    }

    HandOver passing(long until) {
        return new HandOver(giving, asking, receivingFrom, takenBack, unknown, resendAt, until);
    }
}
