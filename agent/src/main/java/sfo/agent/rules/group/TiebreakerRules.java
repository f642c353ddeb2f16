package sfo.agent.rules.group;

import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Terms;
import sfo.protocol.peer.GroupMessage.Beat;

/** What a tie-breaker means for a group's quorum (ADR 0017). */
public final class TiebreakerRules {
    private TiebreakerRules() {}

    /** Whether a member needs the tie-breaker to take the group over, under the old or the new quorum settings. */
    public static boolean isRequired(GroupDefinition group) {
        return group.tiebreaker().isPresent()
                || group.former().flatMap(Terms::tiebreaker).isPresent();
    }

    /** Whether the tie-breaker can be won. It cannot while the quorum settings change. */
    public static boolean isInForce(GroupDefinition group) {
        return group.tiebreaker().isPresent() && group.former().isEmpty();
    }

    /** Whether the sender has lost its connection to the share, or is shutting down and so starts no failover. */
    public static boolean cannotWin(Beat beat) {
        return beat.shuttingDown()
                || beat.ticket()
                        .filter(ticket ->
                                ticket.offered().isEmpty() && !ticket.fault().isEmpty())
                        .isPresent();
    }

    /** Whether the active appliance needs no vote. While it is unbound it offers no ticket, so its peer cannot win. */
    public static boolean letsActiveDecide(GroupState journal) {
        return journal.definition().filter(TiebreakerRules::isInForce).isPresent()
                && !LeaseRules.isBound(journal)
                && !journal.abstains()
                && journal.conflict().isEmpty();
    }

    /**
     * Whether this member of a pair with a tie-breaker has ceded the claim. It did so only after no client could reach it.
     * It therefore confirms the claim even if a hung disk keeps it from standing by, because no other voter could.
     */
    public static boolean hasCeded(GroupState journal, String member, Claim claim) {
        return claim.isCeded()
                && !claim.appliance().equals(member)
                && journal.definition().filter(TiebreakerRules::isInForce).isPresent();
    }
}
