package sfo.agent.rules.saga;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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

    public static Views.SagaView view(SagaState state) {
        SagaEvent.Opened opened = state.opened().orElseThrow();
        return new Views.SagaView(
                opened.saga(),
                opened.plan().group(),
                kind(state),
                opened.claim(),
                phase(state),
                opened.user(),
                Stream.of(reason(state), evictions(state))
                        .filter(part -> !part.isEmpty())
                        .collect(Collectors.joining("; ")),
                opened.at(),
                state.ended().map(SagaEvent.Ended::at),
                steps(state),
                opened.dossier(),
                state.ended().map(SagaEvent.Ended::openItems).orElse(List.of()),
                state.undo().map(SagaEvent.UndoRequested::at),
                reopened(state),
                state.undo().filter(SagaEvent.UndoRequested::move).isPresent()
                        && state.handOver()
                                .filter(SagaEvent.HandOverEnded::opened)
                                .isPresent());
    }

    /**
     * Whether the saga ran again after it had started serving the group. On a saga that runs forward, a non-empty
     * {@code why} shows this, because it is set only when an undo is abandoned.
     */
    private static boolean reopened(SagaState state) {
        return state.undo().isEmpty()
                && (state.back() ? state.wasOpen() : !state.why().isEmpty());
    }

    private static String kind(SagaState state) {
        String kind = state.opened()
                .orElseThrow()
                .kind()
                .name()
                .toLowerCase(Locale.ROOT)
                .replace("_", "");
        return state.undo().isPresent() ? kind + ", " + state.handOverWord() : kind;
    }

    /**
     * The reason shown for the saga. A move reuses the saga that brought the group here, so the move's operator and
     * reason are appended to the original reason.
     */
    private static String reason(SagaState state) {
        String first = state.opened().orElseThrow().reason();
        return state.undo()
                .filter(SagaEvent.UndoRequested::move)
                .map(move -> (first.isEmpty() ? "" : first + "; ") + "move to " + move.to() + " by " + move.user()
                        + (move.reason().isEmpty() ? "" : ": " + move.reason()))
                .orElse(first);
    }

    private static String evictions(SagaState state) {
        return state.evicted().isEmpty() ? "" : "ended to free the volumes: " + String.join(", ", state.evicted());
    }

    private static String phase(SagaState state) {
        return state.ended()
                .map(e -> e.outcome().name())
                .orElseGet(() -> state.back() ? (state.undo().isPresent() ? "UNDOING" : "ROLLING_BACK") : "RUNNING");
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

    /** @param back whether an undo failed and this saga serves the group again */
    public static Answer answer(SagaState state, boolean back, long millis) {
        return answer(state, back, millis, "undo");
    }

    /** @param word the command that failed, if {@code back} */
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
     * machines.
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
