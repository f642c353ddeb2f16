package sfo.agent.rules.member.election;

import java.util.Comparator;
import java.util.List;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.replication.ReplicaVote;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;

/** Creates claims and stores them. */
public final class Claims {
    private final DecisionContext context;
    private final LivenessMachine liveness;
    private final ReplicaVote vote;
    private final LeaseMachine lease;

    public Claims(DecisionContext context, LivenessMachine liveness, ReplicaVote vote, LeaseMachine lease) {
        this.vote = vote;
        this.context = context;
        this.liveness = liveness;
        this.lease = lease;
    }

    /** A claim for this appliance above every known one. */
    public Claim next() {
        return next(
                context.journal().definition().map(GroupDefinition::generation).orElse(0L));
    }

    /** A claim for this appliance above every known claim and above {@code generation}. */
    public Claim next(long generation) {
        return new Claim(Math.max(context.claim().generation(), generation) + 1, context.self(), context.newId());
    }

    /** Stores a claim that this appliance has made, or has received in a handover permit. */
    public void store(Claim claim, String why) {
        vote.onClaim(claim, lease.isIsolated(), lease.expiryWait());
        context.store((n, at) -> new GroupEvent.ClaimKnown(n, claim, why, at));
        // Start the timer now, in case the owner fails before its first heartbeat.
        liveness.expectHeartbeat(claim.appliance());
    }

    /** Stores a claim that another appliance reported. If the claim names this appliance, the lease applies at once. */
    public void adopt(Claim claim, String why) {
        if (isProposing(claim)) {
            // Do not adopt our own proposal. It becomes valid only by winning the ballot.
            return;
        }
        if (isAbandonedProposal(claim)) {
            // Give the claim back, because the votes arrived after the operator was told that the failover had failed.
            decline(context.claim().appliance(), claim, "proposal already abandoned when " + why);
            return;
        }
        store(claim, why);
        if (claim.appliance().equals(context.self())) {
            lease.bind();
        }
    }

    public boolean isProposing(Claim claim) {
        return context.operation()
                .stage(Candidacy.class)
                .filter(candidacy -> candidacy.ballot().claim().equals(claim))
                .isPresent();
    }

    /**
     * Whether the claim is a proposal that this appliance abandoned. Always false after the loss of the journal,
     * because the appliance then cannot tell an abandoned proposal from a claim that it won.
     */
    private boolean isAbandonedProposal(Claim claim) {
        return claim.appliance().equals(context.self())
                && !claim.isGivenBack()
                && !context.journal().abstains()
                && !context.claim().isNone();
    }

    /** Gives back a claim that names this appliance but was never used, by storing a higher claim for {@code to}. */
    public void decline(String to, Claim claim, String why) {
        boolean bound = LeaseRules.isBound(context.journal());
        store(returned(to, claim), why);
        if (bound) {
            lease.bind(); // The lease still binds the owner, whether or not it learns of the new claim.
        }
    }

    /**
     * Rolls a failover's claim back to the former active appliance (I2). That appliance is bound by the lease as soon
     * as it learns of the rollback.
     */
    public void rollBack(String to, Claim claim, String why) {
        adopt(returned(to, claim), why);
        lease.bind();
    }

    /** Rolls back the claim of the current saga, if that saga took the group from another appliance. */
    public void rollBack(String why) {
        context.journal()
                .returnsTo()
                .filter(to -> context.ownsClaim())
                .ifPresent(to -> rollBack(to, context.claim(), why));
    }

    /**
     * Cedes the claim to the standby after this appliance has stopped serving. The lease binds the standby as soon as
     * it learns of the claim.
     */
    public void cede(String to) {
        store(Claim.ceded(context.claim().generation() + 1, to, context.newId()), "ceded to " + to);
        lease.bind();
    }

    private Claim returned(String to, Claim above) {
        return Claim.givenBack(above.generation() + 1, to, context.newId());
    }

    /** Only the first conflict is stored; otherwise each heartbeat of a third appliance would store another. */
    public void onConflict(Claim other) {
        if (context.journal().conflict().isEmpty()) {
            context.store((n, at) -> new GroupEvent.ConflictFound(n, other, at));
        }
    }

    /**
     * Recovers this appliance's highest claim after the loss of its journal. The volumes still record the claims under
     * which it served.
     */
    public void recoverFrom(List<MirrorState> volumes) {
        if (context.exists()
                && context.servesNothing()
                && context.journal().abstained().isPresent()) {
            volumes.stream()
                    .map(MirrorState::claim)
                    .filter(claim -> claim.appliance().equals(context.self()) && claim.outranks(context.claim()))
                    .max(Comparator.naturalOrder())
                    .ifPresent(claim -> adopt(claim, "found on this appliance's volumes"));
        }
    }
}
