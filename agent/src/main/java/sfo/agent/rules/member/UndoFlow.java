package sfo.agent.rules.member;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.agent.rules.readiness.MoveRules;
import sfo.agent.rules.readiness.UndoRules;
import sfo.agent.rules.saga.SagaInput;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage;

/**
 * An undo on the active appliance, while it still serves: resyncs the home, then starts the handover. A move joins in at
 * {@link #start}, with another destination.
 */
final class UndoFlow {
    private UndoFlow() {}

    static void begin(DecisionContext t, String wish, OperatorRequest.Undo u) {
        if (!t.holds()) {
            t.finish(MemberRules.wrongAppliance(t, "undo"));
            return;
        }
        String home = t.definition().home();
        if (home.equals(t.me.self()) && u.request().acceptLoss() && !u.request().dryRun()) {
            // it was served here again without what another member wrote
            t.act(new MemberEffect.AcceptLoss(true));
            t.finish(Answer.done(home + " is already serving group " + t.me.group()
                    + ". Diverged writes on the other members will be discarded and saved as split-brain copies, and their replicas resynced. To follow progress, run: sfo cdp show "
                    + t.me.group()));
            return;
        }
        if (home.equals(t.me.self())) {
            t.finish(Answer.refused(
                    "there is nothing to undo: " + home + " is the home of group " + t.me.group(), List.of()));
            return;
        }
        start(t, wish, home, u.request().dryRun());
    }

    /** Starts to hand the group over to {@code to}, for the undo or move that is in progress. */
    static void start(DecisionContext t, String wish, String to, boolean dryRun) {
        List<Reason> reasons = against(t, to);
        if (reasons.isEmpty() && dryRun) {
            reasons = UndoRules.idleMirrors(
                    t.mirrors,
                    Objects.requireNonNull(t.beats.get(to)).mirrors(),
                    t.state().unmirrored());
        }
        if (!reasons.isEmpty()) {
            t.finish(servesOn(t, to, "", reasons));
        } else if (dryRun) {
            t.operation = Optional.empty();
            FailoverFlow.showPlan(t, wish, new OperatorRequest.ShowPlan(true));
        } else if (StandbyChange.isNeeded(t, to)) {
            StandbyChange.begin(t, to);
        } else {
            resync(t, to);
        }
    }

    /** Waits until {@code to}, which is the standby, has every write. */
    static void resync(DecisionContext t, String to) {
        if (acceptsLoss(t)) {
            t.act(new MemberEffect.AcceptLoss(true));
        }
        mirroring(t, new Operation.Stage.Mirroring(to, t.now.nanos(), List.of()));
    }

    /** The member for which this appliance is releasing the group; empty if it is not. */
    static String destination(DecisionContext t) {
        if (!t.holds() || t.operation.flatMap(Operation::saga).isEmpty()) {
            return "";
        }
        return request(t) instanceof OperatorRequest.Planned move && move.isMove()
                ? move.request().appliance()
                : request(t) instanceof OperatorRequest.Undo ? t.definition().home() : "";
    }

    private static OperatorRequest request(DecisionContext t) {
        return t.operation.orElseThrow().what();
    }

    private static boolean isMove(DecisionContext t) {
        return request(t) instanceof OperatorRequest.Planned;
    }

    private static boolean acceptsLoss(DecisionContext t) {
        return request(t) instanceof OperatorRequest.Undo u && u.request().acceptLoss();
    }

    private static List<Reason> against(DecisionContext t, String to) {
        Optional<GroupMessage.Beat> beat = Optional.ofNullable(t.beats.get(to));
        List<Reason> reasons = new ArrayList<>(MaintenanceRules.barred(t.definition(), to));
        reasons.addAll(
                isMove(t) ? MoveRules.mayReceive(to, beat, t.me.group()) : UndoRules.mayReturn(to, beat, t.me.group()));
        return UndoRules.refusing(reasons, Optional.empty(), acceptsLoss(t));
    }

    /** @param detail empty, or a colon and the cause */
    static Answer servesOn(DecisionContext t, String to, String detail, List<Reason> reasons) {
        String what = isMove(t) ? "move " + t.me.group() + " to " + to : "undo the failover of " + t.me.group();
        return Answer.refused("cannot " + what + detail + ". " + t.me.self() + " is still serving the group.", reasons);
    }

    static void mirroring(DecisionContext t, Operation.Stage.Mirroring s) {
        List<Reason> reasons = against(t, s.to());
        Optional<GroupMessage.Beat> beat = Optional.ofNullable(t.beats.get(s.to()));
        if (beat.isPresent() && !reasons.isEmpty()) {
            giveUp(t, servesOn(t, s.to(), "", reasons));
            return;
        }
        // one that falls silent is waited for like a mirror: its disk is busy with what it keeps aside, or its agent
        // restarts
        Optional<String> behind = beat.isPresent()
                ? UndoRules.notYetMirrored(t.mirrors, beat)
                : Optional.of(s.to() + " is not responding");
        if (behind.isPresent()) {
            List<MirrorState> home = beat.map(GroupMessage.Beat::mirrors).orElse(s.home());
            boolean moves = UndoRules.isCopied(t.mirrors) || !home.equals(s.home());
            long movedAt = moves ? t.now.nanos() : s.movedAt();
            Duration idle = Duration.ofNanos(t.now.nanos() - movedAt);
            t.stage(new Operation.Stage.Mirroring(s.to(), movedAt, home));
            if (idle.compareTo(UndoRules.MIRROR_BEGINS) > 0) {
                String stalled = ": the resync to " + s.to() + " made no progress for " + idle.toSeconds() + " s; "
                        + behind.get() + " (" + details(t) + ")";
                giveUp(t, servesOn(t, s.to(), beat.isEmpty() ? "" : stalled, reasons));
            } else {
                t.show("resync", "Resync " + s.to(), "running", 0, behind.get());
            }
            return;
        }
        t.show(
                "resync",
                s.to() + " is up to date",
                "done",
                t.millisSince(t.operation.orElseThrow().began()),
                "");
        String word = request(t).word();
        if (!t.holds() || t.state().openOperation().isPresent()) {
            t.finish(MemberRules.wrongAppliance(t, word));
            return;
        }
        Operator by = request(t) instanceof OperatorRequest.Planned move
                ? move.by()
                : ((OperatorRequest.Undo) request(t)).by();
        String saga = t.state().servingSaga().orElseThrow();
        t.stage(new Operation.Stage.Begun());
        t.carriedOutBy(saga);
        t.store(n -> new GroupEvent.OperationReopened(n, saga, word, t.now.wall()));
        t.saga(saga, new SagaInput.Undo(s.to(), by.user(), by.reason(), isMove(t)));
    }

    private static String details(DecisionContext t) {
        return t.mirrors.stream()
                .filter(s -> s.sync() != MirrorState.Sync.REPLICATING)
                .map(MirrorState::detail)
                .collect(Collectors.joining("; "));
    }

    /** Nothing was touched; what the operator would have given up for this undo is given up no more. */
    private static void giveUp(DecisionContext t, Answer answer) {
        t.act(new MemberEffect.AcceptLoss(false));
        t.finish(answer);
    }
}
