package sfo.agent.rules.member.change;

import java.util.Set;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.liveness.PeerState;
import sfo.agent.rules.member.serving.ResumeMachine;
import sfo.protocol.control.Answer;
import sfo.protocol.model.GroupDefinition;

/** Changes a group's definition while no appliance serves it, so that an operator can remove what prevents a start. */
final class OfflineChange {
    /**
     * A standby skips at least this many definition versions, and picks a number that no other standby would. This
     * avoids a collision with a version that the failed appliance stored but never sent.
     */
    private static final long GAP = 64;

    private final DecisionContext context;
    private final LivenessMachine liveness;
    private final ResumeMachine resume;
    private final ChangeReplication replication;

    OfflineChange(
            DecisionContext context, LivenessMachine liveness, ResumeMachine resume, ChangeReplication replication) {
        this.replication = replication;
        this.context = context;
        this.liveness = liveness;
        this.resume = resume;
    }

    /**
     * Whether this appliance may make the change: it is waiting to serve, or is a standby that has proved the owner
     * down.
     */
    boolean isPossible() {
        boolean idle = context.standing() == Standing.UNCONFIRMED
                || (context.servesNothing() && liveness.state(context.claim().appliance()) == PeerState.DOWN);
        // Require a majority with the same definition version, so that this change cannot overwrite an unseen change of
        // the voters.
        Set<String> agreeing = liveness.selfAnd(beat -> liveness.canVote(beat.from())
                && beat.definitionVersion() == context.journal().version());
        return idle
                && context.definition().former().isEmpty()
                && context.journal().conflict().isEmpty()
                && GroupRules.suffice(context.definition(), agreeing);
    }

    void make(GroupDefinition changed) {
        long generation = context.claim().generation();
        GroupDefinition next = changed.under(generation);
        GroupDefinition numbered = context.ownsClaim()
                ? next
                : next.above((next.version() / GAP + 2) * GAP + next.members().indexOf(context.self()));
        if (!changed.agreed().equals(context.definition().agreed())
                || changed.volumes().size() != context.definition().volumes().size()
                || numbered.generation() > generation) {
            context.operation().finish(Answers.wrongAppliance(context, "change"));
            return;
        }
        GroupDefinition before = context.definition();
        context.storeDefinition(numbered);
        resume.retryNow();
        replication.finish(
                before,
                Answer.done(
                        "The change is saved. It takes effect when group " + context.group() + " is served again."));
    }
}
