package sfo.agent.rules.member.core;

import java.util.List;
import java.util.Optional;
import sfo.agent.rules.saga.SagaViews;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.plan.Plan;

/** The answers that several state machines share. */
public final class Answers {
    public static final String NOT_WRITTEN =
            "the journal could not be written. No changes were made. See the agent's log.";

    private Answers() {}

    /** @param running the name of the operation in progress */
    public static Answer busy(String group, String running) {
        return Answer.of(
                ExitCode.BUSY,
                "another operation is in progress for group " + group + ": " + running
                        + "; for details, run: sfo status " + group);
    }

    public static Answer wrongAppliance(DecisionContext context, String command) {
        String active = context.claim().appliance();
        if (active.equals(context.self())) {
            return notServing(context.group(), active);
        }
        String where = active.isEmpty() ? "the active appliance" : active;
        return Answer.refused(
                command + " refused: " + context.self() + " is not serving group " + context.group()
                        + ". No changes were made. Run the command on " + where + ".",
                List.of(ReasonCode.WRONG_APPLIANCE.blocks(
                        active.isEmpty()
                                ? "no appliance is known to hold the group's claim"
                                : "appliance " + active + " holds the group's claim",
                        "run the command on " + where)));
    }

    /** For a command that needs a served group, on the appliance that owns the claim. No other appliance would accept it. */
    public static Answer notServing(String group, String self) {
        return Answer.refused(
                self + " is the active appliance of group " + group + ", but is not serving it. No changes were made.",
                List.of(ReasonCode.WRONG_APPLIANCE.blocks(
                        "the group must be served first",
                        "to see what " + self + " is waiting for, run: sfo status " + group)));
    }

    public static Answer witness(DecisionContext context, String command) {
        String where = String.join(" or ", context.definition().members());
        return Answer.refused(
                command + " refused: " + context.self() + " is a witness of group " + context.group()
                        + ". No changes were made. Run the command on " + where + ".",
                List.of(ReasonCode.WITNESS.blocks(
                        "a witness only votes and never serves the group", "run the command on " + where)));
    }

    public static Answer activeChanged(DecisionContext context) {
        return Answer.of(
                ExitCode.NEEDS_ATTENTION,
                "the active appliance changed during the operation: " + context.claimedBy()
                        + ". That appliance determines whether the change takes effect. To check, run: sfo group show "
                        + context.group());
    }

    /** @param fenceAgent the agent that would power the failed appliance off first */
    public static Answer plan(Plan plan, Optional<String> fenceAgent) {
        return Answer.done(
                plan.steps().size() + " steps",
                new Views.PlanView(plan, plan.hash(), SagaViews.estimate(plan), fenceAgent));
    }
}
