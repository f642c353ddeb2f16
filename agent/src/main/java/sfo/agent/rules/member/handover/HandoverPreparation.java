package sfo.agent.rules.member.handover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import sfo.agent.rules.definition.SkipRules;
import sfo.agent.rules.group.VoterRules;
import sfo.agent.rules.member.change.StandbyChange;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Operation;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.core.Signal;
import sfo.agent.rules.member.health.HealthMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.agent.rules.member.serving.Sagas;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.agent.rules.readiness.MoveRules;
import sfo.agent.rules.readiness.ReleaseRules;
import sfo.agent.rules.readiness.UndoRules;
import sfo.agent.rules.saga.Planner;
import sfo.agent.rules.saga.SagaInput;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.plan.Plan;

/** Checks an undo or move, waits until the receiver is up to date, and then has the saga release the resources. */
public final class HandoverPreparation {
    private final DecisionContext context;
    private final CurrentOperation operation;
    private final LivenessMachine liveness;
    private final LocalReplicas replicas;
    private final HealthMachine health;
    private final Cession cession;
    private final Sagas sagas;
    private final StandbyChange standby;

    public HandoverPreparation(
            DecisionContext context,
            LivenessMachine liveness,
            LocalReplicas replicas,
            HealthMachine health,
            Sagas sagas,
            StandbyChange standby,
            Cession cession) {
        this.health = health;
        this.cession = cession;
        this.context = context;
        this.operation = context.operation();
        this.liveness = liveness;
        this.replicas = replicas;
        this.sagas = sagas;
        this.standby = standby;
    }

    // --- Handlers for the Idle state

    public void undo(OperatorRequest.Undo undo) {
        String home = context.definition().home();
        if (!context.isActive()) {
            operation.finish(Answers.wrongAppliance(context, "undo"));
        } else if (!home.equals(context.self()) && cession.isNeeded()) {
            cession.begin(home, undo.request().dryRun());
        } else if (!home.equals(context.self())) {
            start(home, undo.request().dryRun());
        } else if (undo.request().acceptLoss() && !undo.request().dryRun()) {
            // The home was resumed without some writes that another member has. Let the operator discard those writes.
            context.emit(new MemberEffect.AcceptLoss(true));
            operation.finish(Answer.done(home + " is already serving group " + context.group()
                    + ". Diverged writes on the other members will be discarded and saved as split-brain copies, and their replicas resynced. To follow progress, run: sfo volume show "
                    + context.group()));
        } else {
            operation.refuse("there is nothing to undo: " + home + " is the home of group " + context.group());
        }
    }

    public void move(String to) {
        if (to.equals(context.self())) {
            operation.refuse("there is nothing to move: " + to + " is already serving group " + context.group());
        } else if (cession.isNeeded() && (!context.isActive() || cession.needsIsolation())) {
            cession.begin(to, move().orElseThrow().request().dryRun());
        } else if (context.definition().former().isPresent()) {
            refuse(
                    to,
                    ": the group's quorum settings are being changed; for details, run: sfo status " + context.group(),
                    List.of());
        } else {
            operation.enter(new PreparationState.InspectingMounts());
            context.emit(new MemberEffect.InspectMounts(
                    operation.get().requestId(),
                    SkipRules.without(context.definition(), context.journal().skipped()),
                    health.check()));
        }
    }

    /** Answers with the reverse of the serving saga's plan, once the saga has been read. */
    public void showPlan(String requestId) {
        context.journal()
                .servingSaga()
                .ifPresentOrElse(
                        saga -> context.emit(
                                new MemberEffect.ReadSaga(requestId, new OperatorRequest.ShowPlan(true), saga)),
                        () -> context.reply(requestId, Answers.wrongAppliance(context, "plan --undo")));
    }

    public void onSagaRead(Input.SagaRead read) {
        Plan reversed =
                UndoRules.reversed(Planner.withoutMirrorSteps(read.state().plan()));
        context.reply(read.requestId(), Answers.plan(reversed, Optional.empty()));
    }

    // --- Handlers for the InspectingMounts state

    public void onMountsInspected(Input.MountsInspected inspected) {
        if (!operation.awaits(inspected.requestId(), PreparationState.InspectingMounts.class)) {
            return;
        }
        OperatorRequest.Planned move = move().orElseThrow();
        // Processes that use a failed volume do not block the move, because that volume will be disconnected.
        List<String> cutOff = health.failedVolumes().stream()
                .map(volume -> "volume:" + volume)
                .toList();
        List<Reason> reasons = UndoRules.refusing(
                        ReleaseRules.weighed(
                                inspected.findings(), move.request().force(), ReleaseRules.isFailing(health.faults())),
                        Optional.empty(),
                        false)
                .stream()
                .filter(reason -> !cutOff.contains(reason.resource()))
                .toList();
        if (!context.isActive()) {
            operation.finish(Answers.wrongAppliance(context, move.word()));
        } else if (reasons.isEmpty() && cession.isNeeded()) {
            cession.begin(move.request().appliance(), move.request().dryRun());
        } else if (!reasons.isEmpty()) {
            refuse(move.request().appliance(), "", reasons);
        } else {
            start(move.request().appliance(), move.request().dryRun());
        }
    }

    private void start(String to, boolean dryRun) {
        List<Reason> reasons = objections(to);
        if (reasons.isEmpty() && dryRun) {
            reasons = UndoRules.idleMirrors(
                    replicas.states(),
                    liveness.heartbeat(to).orElseThrow().mirrors(),
                    context.journal().unmirrored());
        }
        if (!reasons.isEmpty()) {
            refuse(to, "", reasons);
        } else if (dryRun) {
            showPlan(operation.get().requestId());
            operation.clear();
        } else if (standby.isNeeded(to)) {
            standby.begin(to);
        } else {
            resync(to);
        }
    }

    // --- Handlers for the Resyncing state

    /** Waits until {@code to}, which is the standby, has every write (I4). */
    public void resync(String to) {
        if (acceptsLoss()) {
            context.emit(new MemberEffect.AcceptLoss(true));
        }
        poll(new PreparationState.Resyncing(to, context.now().nanos(), List.of()));
    }

    public void poll() {
        operation.stage(PreparationState.Resyncing.class).ifPresent(this::poll);
    }

    private void poll(PreparationState.Resyncing state) {
        String to = state.to();
        if (cession.isNeeded()) {
            cession.begin(to, false);
            return;
        }
        List<Reason> reasons = objections(to);
        Optional<Beat> beat = liveness.heartbeat(to);
        if (beat.isPresent() && !reasons.isEmpty()) {
            giveUp(to, "", reasons);
            return;
        }
        // Keep waiting for a silent receiver: it may be saving a split-brain copy, or restarting its agent.
        Optional<String> behind = beat.isPresent()
                ? UndoRules.notYetMirrored(replicas.states(), beat)
                : Optional.of(to + " is not responding");
        if (behind.isEmpty()) {
            release(to);
            return;
        }
        List<MirrorState> reported = beat.map(Beat::mirrors).orElse(state.reported());
        boolean progressed = UndoRules.isCopied(replicas.states()) || !reported.equals(state.reported());
        long progressAt = progressed ? context.now().nanos() : state.progressAt();
        Duration stalled = Duration.ofNanos(context.now().nanos() - progressAt);
        if (stalled.compareTo(UndoRules.MIRROR_BEGINS) > 0) {
            String detail = ": the resync to " + to + " made no progress for " + stalled.toSeconds() + " s; "
                    + behind.get() + " (" + mirrorDetails() + ")";
            giveUp(to, beat.isEmpty() ? "" : detail, reasons);
        } else {
            operation.enter(new PreparationState.Resyncing(to, progressAt, reported));
            operation.showRunning("resync", "Resync " + to, behind.get());
        }
    }

    private String mirrorDetails() {
        return replicas.states().stream()
                .filter(mirror -> mirror.sync() != Sync.REPLICATING)
                .map(MirrorState::detail)
                .collect(Collectors.joining("; "));
    }

    /** Refuses the handover, and clears --accept-loss, which applied only to this undo. */
    private void giveUp(String to, String detail, List<Reason> reasons) {
        context.emit(new MemberEffect.AcceptLoss(false));
        refuse(to, detail, reasons);
    }

    // --- Handlers for the Running state

    private void release(String to) {
        operation.showEnded("resync", to + " is up to date", true, operation.elapsedMillis(), "");
        String command = operation.get().request().word();
        if (!context.isActive() || context.journal().openOperation().isPresent()) {
            operation.finish(Answers.wrongAppliance(context, command));
            return;
        }
        Operator by = move().map(OperatorRequest.Planned::by)
                .orElseGet(() -> undo().orElseThrow().by());
        boolean failing = ReleaseRules.isFailing(health.faults());
        boolean force = failing
                || move().map(move -> move.request().force())
                        .orElseGet(() -> undo().orElseThrow().request().force());
        context.raise(new Signal.HandingOver());
        operation.run(sagas.reopen(
                command, new SagaInput.Undo(to, by.user(), by.reason(), move().isPresent(), force, failing)));
    }

    /** The member for which this appliance is releasing the group; empty if it is not. */
    public String destination() {
        if (!context.isActive()
                || operation.current().flatMap(Operation::saga).isEmpty()
                || operation.isIn(CessionState.class)) {
            return "";
        }
        return move().map(move -> move.request().appliance())
                .or(() -> undo().map(undo -> context.definition().home()))
                .orElse("");
    }

    private Optional<OperatorRequest.Planned> move() {
        return operation.request(OperatorRequest.Planned.class).filter(OperatorRequest.Planned::isMove);
    }

    private Optional<OperatorRequest.Undo> undo() {
        return operation.request(OperatorRequest.Undo.class);
    }

    private boolean acceptsLoss() {
        return undo().filter(undo -> undo.request().acceptLoss()).isPresent();
    }

    private List<Reason> objections(String to) {
        Optional<Beat> beat = liveness.heartbeat(to);
        List<Reason> reasons = new ArrayList<>(MaintenanceRules.barred(context.definition(), to));
        reasons.addAll(
                move().isPresent()
                        ? MoveRules.mayReceive(to, beat, context.group())
                        : UndoRules.mayReturn(to, beat, context.group()));
        // Skip the majority check if the group already has an outage, because the handover cannot make that worse.
        if (beat.isPresent() && health.faults().stream().noneMatch(Fault::isOutage)) {
            VoterRules.againstHandover(context.journal(), context.self(), liveness.heartbeats())
                    .ifPresent(reasons::add);
        }
        return UndoRules.refusing(reasons, Optional.empty(), acceptsLoss());
    }

    /** @param detail empty, or a colon and the cause */
    private void refuse(String to, String detail, List<Reason> reasons) {
        String action = move().isPresent()
                ? "move " + context.group() + " to " + to
                : "undo the failover of " + context.group();
        operation.finish(Answer.refused(
                "cannot " + action + detail + ". " + context.self() + " is still serving the group.", reasons));
    }
}
