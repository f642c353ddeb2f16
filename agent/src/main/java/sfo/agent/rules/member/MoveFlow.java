package sfo.agent.rules.member;

import java.util.List;
import java.util.Optional;
import sfo.agent.rules.readiness.UndoRules;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Reason;

/** A planned move on the active appliance. After its own checks it continues as {@link UndoFlow} does. */
final class MoveFlow {
    private MoveFlow() {}

    static void begin(DecisionContext t, String wish, OperatorRequest.Planned move) {
        String to = move.request().appliance();
        if (to.equals(t.me.self())) {
            t.finish(Answer.refused(
                    "there is nothing to move: " + to + " is already serving group " + t.me.group(), List.of()));
        } else if (t.definition().former().isPresent()) {
            t.finish(UndoFlow.servesOn(
                    t,
                    to,
                    ": the group's quorum settings are being changed; for details, run: sfo status " + t.me.group(),
                    List.of()));
        } else {
            t.act(new MemberEffect.InspectMounts(wish, t.definition()));
        }
    }

    /** A busy mount would fail the move only after clients were interrupted, so it refuses the move beforehand. */
    static void inspected(DecisionContext t, Input.MountsInspected in) {
        if (t.operation.isEmpty()
                || !t.operation.get().wish().equals(in.wish())
                || !(t.operation.get().what() instanceof OperatorRequest.Planned move)) {
            return;
        }
        String to = move.request().appliance();
        List<Reason> refusing = UndoRules.refusing(in.findings(), Optional.empty(), false);
        if (!t.holds()) {
            t.finish(MemberRules.wrongAppliance(t, move.word()));
        } else if (!refusing.isEmpty()) {
            t.finish(UndoFlow.servesOn(t, to, "", refusing));
        } else {
            UndoFlow.start(t, in.wish(), to, move.request().dryRun());
        }
    }

    static void released(DecisionContext t, String to) {
        t.show("release", t.me.self() + " has released the group; handing over to " + to, "done", 0, "");
    }
}
