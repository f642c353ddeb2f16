package sfo.agent.rules.member.handover;

import java.util.List;
import java.util.Optional;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Target;

/**
 * The giver's offer of a handover.
 *
 * @param saga the saga that released the resources
 * @param claim the receiver's claim, which also identifies the permit
 * @param targets where the receiver mirrors to; empty until they are open
 * @param nonce from the receiver's last request; empty until there is one
 * @param movedBy who asked for the move; empty for an undo
 */
public record Offer(String saga, Claim claim, List<Target> targets, String nonce, Optional<Operator> movedBy) {
    String receiver() {
        return claim.appliance();
    }

    Offer withTargets(List<Target> opened) {
        return new Offer(saga, claim, opened, nonce, movedBy);
    }

    Offer withNonce(String requested) {
        return new Offer(saga, claim, targets, requested, movedBy);
    }
}
