package sfo.agent.rules.member.change;

import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.replication.ReplicaVote;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Terms;

/**
 * Changes the quorum settings (members, voters and lease) while the group is served (ADR 0007).
 *
 * <p>At first, every appliance that knows of the change applies both the old and the new settings. A decision needs a
 * majority of the old voters and a majority of the new voters. The active appliance uses the shorter lease, and the
 * others wait for the longer lease. The gate, which blocks traffic when the lease expires, is unchanged. The active
 * appliance drops the old settings once both majorities know of the change. From then on no appliance can win a vote
 * under the old settings alone, because a voter votes only if its definition is the one named in the request.
 *
 * <p>A gate is created before anything relies on it, and removed only after nothing relies on it any more. The next
 * active appliance continues an unfinished change.
 */
final class QuorumChange {
    private final DecisionContext context;
    private final CurrentOperation operation;
    private final long definedAt;
    private final LivenessMachine liveness;
    private final ReplicaVote vote;
    private final LeaseMachine lease;
    private final ResourceChange resources;

    QuorumChange(
            DecisionContext context,
            long definedAt,
            LivenessMachine liveness,
            ReplicaVote vote,
            LeaseMachine lease,
            ResourceChange resources) {
        this.lease = lease;
        this.vote = vote;
        this.context = context;
        this.operation = context.operation();
        this.definedAt = definedAt;
        this.liveness = liveness;
        this.resources = resources;
    }

    /**
     * @param both the definition with the old and the new settings, or with only the old settings to cancel a change
     * @param override the operator's statement that the silent voters are permanently lost
     */
    void begin(GroupDefinition both, Optional<String> override) {
        Set<String> responding = new HashSet<>(liveness.selfAnd(beat -> true));
        // Count new voters as responding. They send no heartbeats yet, but have answered the command's survey.
        both.voters().stream()
                .filter(voter -> !context.definition().hasVoter(voter))
                .forEach(responding::add);
        if (both.former().isEmpty()) {
            resources.begin(both);
        } else if (GroupRules.isMajority(both, responding)) {
            context.define(both);
            awaitVoters();
        } else if (override.isPresent() && !GroupRules.isMajority(old(both), responding)) {
            // Override both the replica vote, which holds writes back, and the lease. Both need the missing voters.
            vote.override(override.get());
            lease.override(override.get());
            resources.begin(both.settled());
        } else {
            operation.refuse(
                    "cannot change the quorum settings of " + context.group()
                            + ": a majority of the old and of the new voters must confirm the change. No changes were made. To check the voters, run: sfo members",
                    ReasonCode.NO_MAJORITY.blocks(
                            "current voters that are not responding: " + votersOutside(responding),
                            "start their agents"
                                    + (GroupRules.isMajority(old(both), responding)
                                            ? ""
                                            : "; or, if you have verified that they are powered off, add --override \"REASON\"")));
        }
    }

    private static GroupDefinition old(GroupDefinition both) {
        return both.on(both.former().orElseThrow());
    }

    /** Whether the request asks for the settings of an unfinished change. */
    boolean isPending(OperatorRequest.Change request) {
        return context.definition()
                .former()
                .map(context.definition()::towards)
                .filter(old -> !request.change().apply(old).agreed().equals(old.agreed()))
                .isPresent();
    }

    void awaitVoters() {
        operation.enter(new ChangeState.Settling());
        operation.showRunning("terms", "Confirm the quorum settings with the voters", "");
    }

    /** Drops the old settings as soon as that is safe, even if no operator is waiting. */
    void complete() {
        boolean safe = context.exists()
                && context.definition().former().isPresent()
                && context.isActive()
                && !context.journal().abstains()
                && !lease.extensions().mayBeInEffect()
                && context.journal().openOperation().isEmpty()
                && (operation.isEmpty() || operation.isIn(ChangeState.Settling.class))
                && GroupRules.isMajority(context.definition(), informed())
                && context.isPast(definedAt + oldLease().toNanos());
        if (!safe) {
            return;
        }
        if (operation.isEmpty()) {
            operation.start("", new OperatorRequest.Change(GroupDefinition::settled, "", new Operator(0, "agent", "")));
        }
        resources.begin(context.definition().settled());
    }

    void poll() {
        Duration limit = CurrentOperation.PEER_TIMEOUT.plus(oldLease());
        if (!context.isActive()) {
            operation.finish(Answers.activeChanged(context));
        } else if (operation.hasWaited(limit)) {
            String missing = votersOutside(informed());
            resources.restoreQuorumSettings();
            operation.finish(Answer.of(
                    ExitCode.ROLLED_BACK,
                    "the change was rolled back and the old quorum settings still apply: " + missing
                            + " did not confirm the new settings within " + limit.toSeconds() + " s"));
        }
    }

    /**
     * How long to wait after the lease was shortened. The old, longer lease must expire before the voters rely on the
     * new one.
     */
    private Duration oldLease() {
        Optional<Lease> old = context.definition().former().flatMap(Terms::lease);
        boolean shortened =
                old.isPresent() && !LeaseRules.shortest(context.definition()).equals(old);
        return shortened ? LeaseRules.lasts(old.get()) : Duration.ZERO;
    }

    /**
     * The voters that know of the change. New voters must also have the replica vote record, or they could elect a
     * member whose replica is outdated (ADR 0011).
     */
    private Set<String> informed() {
        return liveness.selfAnd(
                beat -> beat.definitionVersion() >= context.journal().version() && vote.isKnownTo(beat));
    }

    private String votersOutside(Set<String> voters) {
        return context.otherVoters().stream()
                .filter(voter -> !voters.contains(voter))
                .collect(Collectors.joining(", "));
    }
}
