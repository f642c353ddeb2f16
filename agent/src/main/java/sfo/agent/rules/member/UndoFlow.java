package sfo.agent.rules.member;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import sfo.agent.rules.readiness.UndoRules;
import sfo.agent.rules.saga.SagaInput;
import sfo.protocol.control.Answer;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage;

/** An undo on the active appliance, while it still serves: resyncs the home, then starts the handover. */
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
        List<Reason> reasons = against(t, home, u);
        if (reasons.isEmpty() && u.request().dryRun()) {
            reasons = UndoRules.idleMirrors(
                    t.mirrors,
                    Objects.requireNonNull(t.beats.get(home)).mirrors(),
                    t.state().unmirrored());
        }
        if (!reasons.isEmpty()) {
            t.finish(servesOn(t, reasons));
        } else if (u.request().dryRun()) {
            t.operation = Optional.empty();
            FailoverFlow.showPlan(t, wish, new OperatorRequest.ShowPlan(true));
        } else {
            if (u.request().acceptLoss()) {
                t.act(new MemberEffect.AcceptLoss(true));
            }
            mirroring(t, new Operation.Stage.Mirroring(home, t.now.nanos(), List.of()), u);
        }
    }

    private static List<Reason> against(DecisionContext t, String to, OperatorRequest.Undo u) {
        return UndoRules.refusing(
                UndoRules.mayReturn(to, Optional.ofNullable(t.beats.get(to)), t.me.group()),
                Optional.empty(),
                u.request().acceptLoss());
    }

    private static Answer servesOn(DecisionContext t, List<Reason> reasons) {
        return Answer.refused(
                "cannot undo the failover of " + t.me.group() + ". " + t.me.self() + " is still serving the group.",
                reasons);
    }

    static void mirroring(DecisionContext t, Operation.Stage.Mirroring s, OperatorRequest.Undo u) {
        List<Reason> reasons = against(t, s.to(), u);
        Optional<GroupMessage.Beat> beat = Optional.ofNullable(t.beats.get(s.to()));
        if (beat.isPresent() && !reasons.isEmpty()) {
            giveUp(t, servesOn(t, reasons));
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
                giveUp(
                        t,
                        beat.isEmpty()
                                ? servesOn(t, reasons)
                                : Answer.refused(
                                        "cannot undo the failover of " + t.me.group() + ": the resync to " + s.to()
                                                + " made no progress for " + idle.toSeconds() + " s; " + behind.get()
                                                + " (" + details(t) + "). " + t.me.self()
                                                + " is still serving the group.",
                                        List.of()));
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
        if (!t.holds() || t.state().openOperation().isPresent()) {
            t.finish(MemberRules.wrongAppliance(t, "undo"));
            return;
        }
        String saga = t.state().servingSaga().orElseThrow();
        t.stage(new Operation.Stage.Begun());
        t.carriedOutBy(saga);
        t.store(n -> new GroupEvent.OperationReopened(n, saga, "undo", t.now.wall()));
        t.saga(saga, new SagaInput.Undo(s.to(), u.by().user(), u.by().reason()));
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
