package sfo.agent.rules.saga;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.protocol.control.Views.SagaView;
import sfo.protocol.control.Views.StepView;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.plan.Step;

/**
 * A saga's rows in the history. A saga lives for as long as its group is served here, so it has a row for the operation
 * that brought the group, and one for each undo, move or stop after that. A row never changes once it has ended.
 *
 * @param ended oldest first
 */
public record SagaHistory(List<SagaView> ended, Optional<Running> running) {
    public static final SagaHistory EMPTY = new SagaHistory(List.of(), Optional.empty());

    private static final String STOP = "stop";

    /** @param failed the IDs of the steps that have failed, which a rollback then marks as undone */
    public record Running(String kind, String user, String reason, Instant started, List<String> failed) {
        private boolean handsOver() {
            return kind.equals("undo") || kind.equals("move");
        }

        private Running withFailed(String step) {
            return new Running(
                    kind,
                    user,
                    reason,
                    started,
                    Stream.concat(failed.stream(), Stream.of(step)).toList());
        }
    }

    /** @param state the saga's state after the event */
    SagaHistory after(SagaEvent event, SagaState state) {
        return switch (event) {
            case SagaEvent.Opened e ->
                begin(e.kind().name().toLowerCase(Locale.ROOT).replace("_", ""), e.user(), e.reason(), e.at());
            case SagaEvent.StepFailed e -> new SagaHistory(ended, running.map(row -> row.withFailed(e.step())));
            case SagaEvent.UndoRequested e ->
                end(state, "INTERRUPTED", e.at())
                        .begin(
                                state.handOverWord(),
                                e.user(),
                                e.reason().isEmpty() ? "to " + e.to() : e.reason() + " (to " + e.to() + ")",
                                e.at());
            case SagaEvent.TurnedBack e when running.isEmpty() -> begin(STOP, "agent", e.why(), e.at());
            case SagaEvent.Ended e ->
                running.map(row -> end(state, outcome(row, e.outcome(), state), e.at()))
                        .orElse(this);
            default -> this;
        };
    }

    /** All rows, oldest first. Empty if the saga was never opened. */
    public List<SagaView> rows(SagaState state) {
        return Stream.concat(
                        ended.stream(),
                        running.map(row -> view(row, state, phase(row, state), Optional.empty())).stream())
                .toList();
    }

    private SagaHistory begin(String kind, String user, String reason, Instant at) {
        return new SagaHistory(ended, Optional.of(new Running(kind, user, reason, at, List.of())));
    }

    private SagaHistory end(SagaState state, String outcome, Instant at) {
        return new SagaHistory(
                Stream.concat(ended.stream(), running.map(row -> view(row, state, outcome, Optional.of(at))).stream())
                        .toList(),
                Optional.empty());
    }

    private static String outcome(Running row, SagaEvent.Outcome outcome, SagaState state) {
        if (outcome == SagaEvent.Outcome.NEEDS_ATTENTION
                || !(row.handsOver() || row.kind().equals(STOP))) {
            return outcome.name();
        }
        return !row.handsOver() || wasReceived(state) ? "DONE" : "UNDONE";
    }

    private static boolean wasReceived(SagaState state) {
        return state.handOver().filter(SagaEvent.HandOverEnded::opened).isPresent();
    }

    private static String phase(Running row, SagaState state) {
        if (!state.back()) {
            return "RUNNING";
        }
        return row.handsOver() || row.kind().equals(STOP) ? "UNDOING" : "ROLLING_BACK";
    }

    private SagaView view(Running row, SagaState state, String outcome, Optional<Instant> end) {
        SagaEvent.Opened opened = state.opened().orElseThrow();
        boolean first = ended.isEmpty();
        String cause = state.handOver()
                .filter(_ -> row.handsOver())
                .map(SagaEvent.HandOverEnded::why)
                .orElse(state.why());
        return new SagaView(
                first ? opened.saga() : opened.saga() + "/" + ended.size(),
                opened.plan().group(),
                row.kind(),
                state.permitted()
                        .filter(_ -> row.handsOver())
                        .map(SagaEvent.Permitted::claim)
                        .orElse(opened.claim()),
                outcome,
                row.user(),
                Stream.of(
                                row.reason(),
                                outcome.equals("UNDONE") && !cause.isEmpty() ? "rolled back: " + cause : "",
                                SagaViews.evictions(state))
                        .filter(part -> !part.isEmpty())
                        .collect(Collectors.joining("; ")),
                row.started(),
                end,
                !first && state.back() ? releaseSteps(state) : steps(row, state),
                opened.dossier().filter(_ -> first),
                state.ended()
                        .filter(_ -> end.isPresent())
                        .map(SagaEvent.Ended::openItems)
                        .orElse(List.of()),
                Optional.of(row.started()).filter(_ -> row.handsOver()),
                row.kind().equals(STOP),
                row.kind().equals("move") && wasReceived(state),
                opened.plan().appliance());
    }

    private static List<StepView> steps(Running row, SagaState state) {
        return SagaViews.steps(state).stream()
                .map(step -> step.state().equals("undone") && row.failed().contains(step.id())
                        ? new StepView(step.id(), step.phase(), step.title(), "failed", step.millis(), step.detail())
                        : step)
                .toList();
    }

    /** Here the inverses are the work, so they are shown as steps of their own. */
    private static List<StepView> releaseSteps(SagaState state) {
        return state.plan().steps().reversed().stream()
                .filter(step -> !step.resource().isProof())
                .map(step -> releaseStep(step, state))
                .toList();
    }

    private static StepView releaseStep(Step step, SagaState state) {
        String word = switch (state.mark(step)) {
            case UNDONE, WAITING -> "done";
            case UNDOING -> "running";
            case FAILED -> "failed";
            case DONE, INTENDED -> "waiting";
        };
        return new StepView(
                step.id(),
                step.phase(),
                step.resource().reversal(),
                word,
                word.equals("done") ? state.millis().getOrDefault(step.id(), 0L) : 0,
                state.notes().getOrDefault(step.id(), ""));
    }
}
