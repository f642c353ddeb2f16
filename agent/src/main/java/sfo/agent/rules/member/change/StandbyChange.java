package sfo.agent.rules.member.change;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.core.Signal;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.progress.ProgressMachine;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.agent.rules.readiness.MoveRules;
import sfo.agent.rules.readiness.SpareRules;
import sfo.agent.rules.readiness.UndoRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage.Beat;

/**
 * Changes the member to which the active appliance mirrors.
 *
 * <p>No standby may treat an outdated replica as current (I4). So the new standby is first told
 * that the primary is standalone. The old mirror then runs until a majority has stored the change: from then on the old
 * standby gets no votes, because a voter votes only under its own version of the definition.
 */
public final class StandbyChange {
    private static final Duration SWITCH_TIMEOUT = Duration.ofSeconds(15);

    private final DecisionContext context;
    private final CurrentOperation operation;
    private final LivenessMachine liveness;
    private final LocalReplicas replicas;
    private final ProgressMachine progress;
    private final ChangeReplication replication;

    public StandbyChange(
            DecisionContext context,
            LivenessMachine liveness,
            LocalReplicas replicas,
            ProgressMachine progress,
            ChangeReplication replication) {
        this.progress = progress;
        this.replication = replication;
        this.context = context;
        this.operation = context.operation();
        this.liveness = liveness;
        this.replicas = replicas;
    }

    /** Whether {@code to} must become the standby before it can receive the group. */
    public boolean isNeeded(String to) {
        return !context.definition().replicas().isEmpty()
                && !context.definition().standbyOf(context.self()).equals(Optional.of(to));
    }

    public boolean isInProgress() {
        return operation.isIn(ChangeState.Announcing.class) || operation.isIn(ChangeState.Switching.class);
    }

    /** Handles {@code sfo group set --replica}. */
    public void onRequest(String to) {
        List<Reason> reasons = UndoRules.refusing(
                MoveRules.mayHoldReplicas(context.definition(), to, liveness.heartbeat(to)),
                Optional.empty(),
                overwrites());
        if (context.definition().mirroredVolumes().isEmpty()) {
            refuse("the group has no mirrored volume", List.of());
        } else if (to.equals(context.self())) {
            refuse(
                    to + " is the active appliance; expected one of " + String.join(", ", context.otherMembers()),
                    List.of());
        } else if (!reasons.isEmpty()) {
            refuse(to + " cannot receive them", reasons);
        } else if (isNeeded(to)) {
            begin(to);
        } else {
            complete(to);
        }
    }

    public void begin(String to) {
        if (context.journal().abstains() || context.definition().former().isPresent()) {
            refuse(
                    "its quorum settings are being changed, or " + context.self()
                            + " must first hear from all other members",
                    List.of());
            return;
        }
        operation.enterAndWait(new ChangeState.Announcing(to));
        operation.showRunning("standby", "Move the replicas to " + to, "");
        context.raise(new Signal.HeartbeatDue());
    }

    public void poll() {
        if (isInProgress() && !context.isActive()) {
            operation.finish(Answers.activeChanged(context));
        }
        operation.stage(ChangeState.Switching.class).ifPresent(this::poll);
        operation.stage(ChangeState.Announcing.class).ifPresent(this::poll);
    }

    private void poll(ChangeState.Announcing state) {
        String to = state.standby();
        Set<String> told =
                voters(beat -> liveness.acknowledges(beat, operation.get().waitingSince()));
        if (told.contains(to)
                && GroupRules.isMajority(context.definition(), told)
                && !replicas.states().isEmpty()) {
            define(to);
            operation.enter(new ChangeState.Switching(
                    to, running().map(MirrorState::link).toList()));
        } else if (operation.hasWaited(CurrentOperation.PEER_TIMEOUT)) {
            refuse(to + " and a majority of the voters must respond", List.of());
        }
    }

    private void poll(ChangeState.Switching state) {
        String to = state.standby();
        if (running().noneMatch(mirror -> state.links().contains(mirror.link()))) {
            operation.showEnded(
                    "standby",
                    "Move the replicas to " + to,
                    true,
                    context.millisSince(operation.get().waitingSince()),
                    "");
            complete(to);
        } else if (operation.hasWaited(SWITCH_TIMEOUT)) {
            operation.finish(Answer.of(
                    ExitCode.NEEDS_ATTENTION,
                    to + " is now the standby of group " + context.group()
                            + ", but the mirrors to the former standby are still running. They stop when a majority of the voters has stored the change. To check, run: sfo status "
                            + context.group()));
        } else {
            drop(state.links());
        }
    }

    private void complete(String to) {
        if (operation
                .request(OperatorRequest.Planned.class)
                .filter(planned -> !planned.isMove())
                .isEmpty()) {
            context.raise(new Signal.StandbyChanged(to));
            return;
        }
        if (overwrites()) {
            context.emit(new MemberEffect.AcceptLoss(true));
        }
        replication.finish(
                context.definition().withReplicas(List.of()),
                Answer.done(to + " is the standby of group " + context.group()));
    }

    private boolean overwrites() {
        return operation.get().request() instanceof OperatorRequest.Planned planned
                && planned.request().kind() == Requests.Planned.Kind.REPLICA_OVERWRITE;
    }

    /** Removes the failed appliance from the replica holders after a failover in a group with spares. */
    public void onTookOver() {
        GroupDefinition group = context.definition();
        if (group.members().size() > 2 && !group.replicas().isEmpty() && mayDefine()) {
            context.define(group.withReplicas(List.of(context.self())));
        }
    }

    /**
     * Chooses a standby if there is none. Also ends any mirror to a former standby, which an interrupted change can
     * leave running.
     */
    public void onTick() {
        if (!context.isActive()
                || !operation.isIdle()
                || context.definition().replicas().isEmpty()) {
            return;
        }
        drop(liveness.heartbeats().stream()
                .filter(beat -> context.definition().isSpare(beat.from()))
                .flatMap(beat -> beat.mirrors().stream())
                .filter(mirror -> mirror.role() == Role.SECONDARY)
                .map(MirrorState::link)
                .toList());
        if (context.definition().standbyOf(context.self()).isEmpty()
                && mayDefine()
                && !replicas.states().isEmpty()
                && running().findAny().isEmpty()) {
            SpareRules.choice(
                            context.definition(),
                            context.self(),
                            liveness.memory().heartbeats(),
                            progress::isAhead)
                    .ifPresent(this::define);
        }
    }

    private boolean mayDefine() {
        return context.isActive()
                && context.now().storable()
                && !context.journal().abstains()
                && context.definition().former().isEmpty();
    }

    private void define(String standby) {
        context.define(context.definition().withReplicas(List.of(context.self(), standby)));
        context.otherVoters().forEach(context::sendDefinition);
        context.warn("group " + context.group() + ": the standby is now " + standby);
    }

    private void drop(List<String> links) {
        Set<String> informed =
                voters(beat -> beat.definitionVersion() == context.journal().version());
        if (GroupRules.isMajority(context.definition(), informed)) {
            running()
                    .filter(mirror -> links.contains(mirror.link()))
                    .forEach(mirror -> context.emit(new MemberEffect.DropMirror(
                            context.definition().volume(mirror.volume()).orElseThrow(), mirror.link())));
        }
    }

    private Stream<MirrorState> running() {
        return replicas.replicated().filter(mirror -> mirror.role() == Role.PRIMARY && mirror.sync() != Sync.SOLO);
    }

    /** This appliance, and the voters that know its claim and meet the condition. */
    private Set<String> voters(Predicate<Beat> condition) {
        return liveness.selfAnd(beat -> beat.claim().equals(context.claim()) && condition.test(beat));
    }

    private void refuse(String why, List<Reason> reasons) {
        operation.finish(Answer.refused(
                "cannot move the replicas of group " + context.group() + ": " + why + ". No changes were made.",
                reasons));
    }
}
