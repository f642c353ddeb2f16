package sfo.agent.rules.saga;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Step;

/** Derives the views of a saga, and the operator's answer, from its state. */
public final class SagaViews {
    private SagaViews() {}

    /** The saga's running row, or else its last one. */
    public static Views.SagaView view(SagaState state) {
        return state.history().rows(state).getLast();
    }

    static String evictions(SagaState state) {
        return state.evicted().isEmpty() ? "" : "ended to free the volumes: " + String.join(", ", state.evicted());
    }

    public static List<Views.StepView> steps(SagaState state) {
        return state.plan().steps().stream()
                .map(step -> new Views.StepView(
                        step.id(),
                        step.phase(),
                        title(state, step),
                        state.mark(step).word(),
                        state.millis().getOrDefault(step.id(), 0L),
                        state.notes().getOrDefault(step.id(), "")))
                .toList();
    }

    /**
     * The step's title. A failed revert gets a different one, so that it does not read like a failure of the step
     * itself.
     */
    private static String title(SagaState state, Step step) {
        boolean revertFailed =
                state.mark(step) == SagaState.Mark.FAILED && state.attempts().getOrDefault(step.id(), 0) > 0;
        return revertFailed ? step.resource().reversal() : step.resource().action();
    }

    /** The state of the host before the saga changed anything. */
    public static Answer checkpoint(SagaState state) {
        SagaEvent.Opened opened = state.opened().orElseThrow();
        Map<String, Map<String, String>> facts = new TreeMap<>();
        state.before().orElse(Map.of()).forEach((step, before) -> facts.put(step, before.values()));
        return Answer.done(
                "checkpoint of " + opened.saga(), new Views.CheckpointView(opened.saga(), opened.at(), facts));
    }

    /**
     * @param back whether an undo failed and this saga serves the group again
     * @param word the command that failed, if {@code back}
     */
    public static Answer answer(SagaState state, boolean back, long millis, String word) {
        SagaEvent.Opened opened = state.opened().orElseThrow();
        SagaEvent.Ended ended = state.ended().orElseThrow();
        String group = opened.plan().group();
        String self = opened.plan().appliance();
        Views.SagaView view = view(state);
        if (ended.outcome() == Outcome.NEEDS_ATTENTION) {
            return new Answer(
                    ExitCode.NEEDS_ATTENTION,
                    "group " + group + " needs attention: " + String.join("; ", ended.openItems())
                            + "; fix the cause, then run: sfo resolve " + group,
                    List.of(),
                    Optional.of(view));
        } else if (ended.outcome() == Outcome.DONE) {
            // The cause is in this saga if its own undo failed, or else in the reason for the resume.
            String why = state.why().isEmpty() ? opened.reason() : state.why();
            return back
                    ? Answer.of(
                                    ExitCode.ROLLED_BACK,
                                    "the " + word + " failed"
                                            + (why.isEmpty() ? "" : " (" + why + ")") + "; "
                                            + self + " serves group " + group + " again")
                            .with(view)
                    : Answer.done(self + " serves group " + group + " after " + millis + " ms", view);
        } else if (state.undo().isPresent()) {
            return Answer.done(
                    state.undo().get().to() + " serves group " + group
                            + (state.undo().get().move() ? "" : " again") + " after " + millis + " ms"
                            + (state.evicted().isEmpty() ? "" : "; " + evictions(state)),
                    view);
        }
        String undone = "the operation failed and was rolled back: " + state.why();
        return back || state.lostWhileOpen(opened.boot())
                ? Answer.of(
                                ExitCode.NEEDS_ATTENTION,
                                undone + "; clients may already have written, so " + self
                                        + " remains the active appliance of group " + group
                                        + " and serves it once another member confirms this; if no other member is running, run: sfo resume "
                                        + group)
                        .with(view)
                : Answer.of(ExitCode.ROLLED_BACK, undone).with(view);
    }

    /**
     * Estimates a plan's duration in milliseconds from its longest chain of steps, using rough figures from small
     * machines. This is shown only while the history has no earlier run.
     */
    public static long estimate(Plan plan) {
        return plan.steps().stream().mapToLong(s -> chain(plan, s)).max().orElse(0);
    }

    private static long chain(Plan plan, Step step) {
        long own = switch (step.phase()) {
            case STORAGE -> 100;
            case NETWORK -> 60;
            case SERVERS -> 400;
            case VERIFY -> 150;
            case OPEN -> 60;
            case SERVICES -> 50;
        };
        return own
                + step.after().stream()
                        .flatMap(id -> plan.step(id).stream())
                        .mapToLong(s -> chain(plan, s))
                        .max()
                        .orElse(0);
    }
}
