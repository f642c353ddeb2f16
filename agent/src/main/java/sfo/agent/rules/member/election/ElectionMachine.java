package sfo.agent.rules.member.election;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.readiness.VoteRules;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.peer.GroupMessage.Propose.Basis;

/**
 * Grants and requests votes. The election's state is kept in the journal and, on a candidate, in its {@link Ballot}.
 */
public final class ElectionMachine {
    private final DecisionContext context;
    private final LivenessMachine liveness;
    private final LeaseMachine lease;
    private final Claims claims;
    private ElectionMemory memory;

    public ElectionMachine(
            DecisionContext context,
            ElectionMemory memory,
            LivenessMachine liveness,
            LeaseMachine lease,
            Claims claims) {
        this.context = context;
        this.liveness = liveness;
        this.lease = lease;
        this.claims = claims;
        this.memory = memory;
    }

    public ElectionMemory memory() {
        return memory;
    }

    public ElectionState state() {
        if (context.journal().abstains()) {
            return ElectionState.ABSTAINING;
        }
        if (!context.servesNothing()) {
            return ElectionState.SERVING;
        }
        return context.operation().isIn(Candidacy.class) ? ElectionState.CANDIDATE : ElectionState.STANDBY;
    }

    // --- Runs on the voter

    /** A vote is granted if all eight conditions hold. The first seven keep two appliances from being active at once (I1). */
    public Vote vote(GroupMessage.Propose proposal) {
        return switch (state()) {
            // 1. The voter remembers every vote that it has granted.
            case ABSTAINING -> Vote.ABSTAINING;
            // 2. The voter has no resources of the group.
            case SERVING -> Vote.SERVING;
            // 3. Of two candidates, the one with the lower claim yields.
            case CANDIDATE ->
                ownClaim().compareTo(proposal.claim()) < 0 ? voteAsStandby(proposal) : Vote.OWN_CLAIM_HIGHER;
            case STANDBY -> voteAsStandby(proposal);
        };
    }

    private Vote voteAsStandby(GroupMessage.Propose proposal) {
        // 4. The voter and the candidate have the same definition, and so agree on the voters and the lease (ADR 0007).
        if (proposal.definitionVersion() != context.journal().version()) {
            return Vote.OTHER_DEFINITION;
        }
        // 5. The proposal is recent. If it is old, the candidate may already have told its operator that the failover
        // failed.
        if (!liveness.isFresh(proposal.heard())) {
            return Vote.STALE;
        }
        // 6. The active appliance is silent here too, and any lease that this voter renewed has expired (ADR 0007).
        if (!context.ownsClaim() && lease.delaysVote(proposal.from())) {
            return Vote.ACTIVE_MAY_SERVE;
        }
        if (!lease.extensions().delay(proposal.from()).isZero()) {
            return Vote.LEASE_EXTENDED;
        }
        // 7. The claim is above every other claim that the voter knows.
        boolean highest =
                proposal.claim().outranks(context.claim()) || proposal.claim().equals(context.claim());
        if (!highest) {
            return Vote.OUTRANKED;
        }
        // 8. The voter's record agrees that the candidate's replica is current, if the candidate relies on that (I4).
        return proposal.basis().stream()
                        .allMatch(basis -> VoteRules.vouches(context.journal().replicas(), proposal.from(), basis))
                ? Vote.GRANTED
                : Vote.REPLICA_OUTDATED;
    }

    private Claim ownClaim() {
        return context.operation().stage(Candidacy.class).orElseThrow().ballot().claim();
    }

    /**
     * Stores a granted claim and answers with the highest known claim. The answer is sent only after the event is
     * stored.
     */
    public void answer(GroupMessage.Propose proposal, Vote vote) {
        long version = proposal.definitionVersion();
        if (vote != Vote.ABSTAINING && version > context.journal().version()) {
            context.askDefinition(proposal.from());
        } else if (vote != Vote.ABSTAINING
                && version != 0
                && version < context.journal().version()) {
            context.sendDefinition(proposal.from());
        }
        if (vote == Vote.GRANTED && proposal.claim().outranks(context.claim())) {
            claims.adopt(proposal.claim(), "proposed by " + proposal.from());
        }
        // Hide the known claim if the candidate could mistake it for a vote. This voter may have learned the proposed
        // claim from another voter's heartbeat without granting it.
        boolean conceal = vote == Vote.ABSTAINING
                || (vote != Vote.GRANTED && context.claim().equals(proposal.claim()));
        context.send(
                proposal.from(),
                new GroupMessage.Acknowledge(
                        context.self(),
                        context.group(),
                        proposal.claim(),
                        conceal ? Claim.NONE : context.claim(),
                        Optional.of(context.journal().replicas()).filter(record -> !record.isNone()),
                        vote.refusal()
                                + (vote == Vote.LEASE_EXTENDED
                                        ? " ("
                                                + (lease.extensions()
                                                                .delay(proposal.from())
                                                                .toSeconds()
                                                        + 1) + " s left)"
                                        : "")));
        if (vote != Vote.GRANTED) {
            logRefusal(proposal, vote);
        }
    }

    private void logRefusal(GroupMessage.Propose proposal, Vote vote) {
        String text = "group " + context.group() + ": " + context.self() + " refused to vote for claim "
                + proposal.claim().tag() + " because " + vote.refusal();
        Map<String, String> logged = new HashMap<>(memory.logged());
        if (!text.equals(logged.put(proposal.from(), text))) {
            memory = new ElectionMemory(Map.copyOf(logged));
            context.warn(text);
        }
    }

    // --- Runs on the candidate

    /** Asks every voter that has not yet granted the claim. */
    public void requestVotes(Ballot ballot) {
        for (String voter : context.otherVoters(ballot.group())) {
            if (!ballot.isGrantedBy(voter)) {
                String mark = liveness.heartbeat(voter).map(Beat::mark).orElse("");
                context.send(
                        voter,
                        new GroupMessage.Propose(
                                context.self(),
                                context.group(),
                                ballot.claim(),
                                ballot.group().version(),
                                mark,
                                ballot.basis()));
            }
        }
    }

    public void requestVotes(Claim claim, Optional<Basis> basis) {
        requestVotes(new Ballot(context.definition(), claim, basis, Map.of()));
    }

    /** The voters that have granted the claim. */
    public Set<String> votes(Ballot ballot) {
        return withOwnVote(ballot.answers().keySet().stream().filter(ballot::isGrantedBy));
    }

    /** The voters that could grant a claim now. */
    public Set<String> availableVoters(GroupDefinition group, String failed) {
        return withOwnVote(context.otherVoters(group).stream()
                .filter(voter -> !voter.equals(failed)
                        && liveness.canVote(voter)
                        && liveness.heartbeat(voter).filter(Beat::standingBy).isPresent()));
    }

    /**
     * How many voters confirm right now that this appliance's claim is the highest (I7). Returns 0 while a peer has
     * diverged writes, because voters without a replica must not outvote that peer.
     */
    public long confirmations(Claim highest) {
        if (!liveness.heartbeats().stream().allMatch(beat -> GroupRules.hasNothingAlone(context.definition(), beat))) {
            return 0;
        }
        Stream<String> confirming = liveness.heartbeats().stream()
                .filter(beat -> beat.claim().equals(highest)
                        && GroupRules.hasStoppedServing(context.journal(), beat)
                        && liveness.canVote(beat.from()))
                .map(Beat::from);
        return GroupRules.agreeing(context.definition(), withOwnVote(confirming));
    }

    private Set<String> withOwnVote(Stream<String> others) {
        return Stream.concat(
                        others,
                        Stream.of(context.self())
                                .filter(self -> !context.journal().abstains()))
                .collect(Collectors.toSet());
    }

    // --- Abstention

    public void abstain(String why, Instant since) {
        context.store((n, at) -> new GroupEvent.Abstained(n, why, since));
        context.warn(context.self() + " does not vote in group " + context.group()
                + " until it has heard from all other members: " + why);
    }

    /**
     * Ends an abstention once every other voter has been heard, because together they know every claim that this
     * appliance may have lost. Returns whether the abstention has just ended.
     */
    public boolean catchUp() {
        if (!context.journal().abstains()
                || !liveness.selfAnd(liveness::isFresh).containsAll(context.otherVoters())) {
            return false;
        }
        long newest = liveness.heartbeats().stream()
                .mapToLong(Beat::definitionVersion)
                .max()
                .orElse(0);
        if (newest > context.journal().version() && context.ownsClaim() && !context.servesNothing()) {
            // The definition that is served here takes precedence, so give it the highest version.
            context.define(context.definition().above(newest));
        }
        if (newest <= context.journal().version()) {
            endAbstention("heard from " + String.join(", ", context.otherVoters()));
        }
        return !context.journal().abstains();
    }

    public void endAbstention(String why) {
        context.store((n, at) -> new GroupEvent.CaughtUp(n, why, at));
    }
}
