package sfo.ops.snapshot;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.control.Views;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.ShellWord;
import sfo.protocol.model.SnapshotName;

/**
 * The stored state of a restore.
 *
 * @param stage the next step, or the outcome
 * @param undo the snapshot in which the replaced data is saved
 * @param wasAbsent whether the destination path is missing from the undo snapshot
 * @param error why the restore is being rolled back, or cannot continue
 */
record RestoreState(
        String id,
        SnapshotRestore request,
        SnapshotRestore.Preview plan,
        Optional<String> undo,
        boolean wasAbsent,
        Stage stage,
        List<Views.StepView> steps,
        String error,
        Instant started,
        Instant updated) {
    RestoreState {
        if (!id.matches("[-0-9a-f]{1,36}")) {
            throw new Invalid("id", id, "a UUID");
        }
        for (Path path : List.of(Path.of(request.path()), Path.of(request.to()))) {
            if (!path.isAbsolute() || !path.equals(path.normalize())) {
                throw new Invalid("path", path, "a path from the volume's root, without '..'");
            }
        }
    }

    enum Stage {
        STOP,
        SAVE,
        COPY,
        /** Moves the staged copy to its destination. Used if the restore replaces nothing. */
        PLACE,
        /** Puts back what was saved. */
        ROLL_BACK,
        /** Removes the remains of a restore that has changed nothing. */
        DISCARD,
        DONE,
        UNDONE,
        ABANDONED
    }

    static RestoreState begin(
            SnapshotRestore request, SnapshotRestore.Preview plan, Optional<String> undo, Instant now) {
        return new RestoreState(
                UUID.randomUUID().toString(),
                request,
                plan,
                undo,
                false,
                plan.changesNothing() ? Stage.DONE : plan.replaces() ? Stage.STOP : Stage.COPY,
                List.of(),
                "",
                now,
                now);
    }

    boolean hasEnded() {
        return stage == Stage.DONE || stage == Stage.UNDONE || stage == Stage.ABANDONED;
    }

    Stage afterSuccess() {
        return switch (stage) {
            case STOP -> undo.isPresent() ? Stage.SAVE : Stage.COPY;
            case SAVE -> Stage.COPY;
            case COPY -> plan.replaces() ? Stage.DONE : Stage.PLACE;
            case PLACE -> Stage.DONE;
            case ROLL_BACK -> Stage.DISCARD;
            case DISCARD -> Stage.UNDONE;
            case DONE, UNDONE, ABANDONED -> stage;
        };
    }

    /** The stage that follows a failure. If no rollback is possible, it is the current stage, which must be retried. */
    Stage afterFailure() {
        return switch (stage) {
            case STOP, SAVE, PLACE -> Stage.DISCARD;
            case COPY -> !plan.replaces() ? Stage.DISCARD : undo.isPresent() ? Stage.ROLL_BACK : stage;
            case DISCARD -> Stage.UNDONE;
            case ROLL_BACK, DONE, UNDONE, ABANDONED -> stage;
        };
    }

    /** The state after a step. The step's outcome replaces that of any earlier attempt. */
    RestoreState then(Stage next, Views.StepView step, Instant now) {
        List<Views.StepView> all = Stream.concat(
                        steps.stream().filter(other -> !other.id().equals(step.id())), Stream.of(step))
                .toList();
        String errors = all.stream()
                .map(Views.StepView::detail)
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining("; "));
        return new RestoreState(id, request, plan, undo, wasAbsent, next, all, errors, started, now);
    }

    /** When the replaced data was saved, if it was. A file that has changed since is in no snapshot. */
    Optional<Instant> savedAt() {
        // The step's duration dates its start only until the next step has been stored.
        return steps.isEmpty() || !steps.getLast().id().equals("save")
                ? Optional.empty()
                : Optional.of(updated.minusMillis(steps.getLast().millis()));
    }

    RestoreState withAbsentDestination() {
        return new RestoreState(id, request, plan, undo, true, stage, steps, error, started, updated);
    }

    String subject() {
        return request.group() + "/" + request.volume() + (request.path().equals("/") ? "" : request.path())
                + " from " + source()
                + (request.to().equals(request.path())
                        ? ""
                        : " to " + request.to().substring(1));
    }

    String source() {
        return request.source().orElse("snapshot " + SnapshotName.shown(request.snapshot()));
    }

    Optional<String> undoCommand() {
        return undo.filter(any -> !wasAbsent).map(saved -> command(saved, request.to()));
    }

    private String command(String snapshot, String path) {
        return "sfo snapshot restore " + request.group() + "/" + request.volume() + " " + SnapshotName.shown(snapshot)
                + (path.equals("/") ? "" : " --path " + ShellWord.of(path.substring(1)));
    }

    String remedy() {
        return error.isEmpty()
                ? "wait for the restore; to see its steps, run: sfo history " + request.group() + " -v"
                : (stage == Stage.ROLL_BACK && !request.uncheckedMembers()
                                ? "correct the cause, and the agent rolls back within a minute"
                                : "correct the cause, then run: " + command(request.snapshot(), request.path()))
                        + "; or, to serve the partly restored data, run: sfo snapshot abandon " + request.group() + "/"
                        + request.volume();
    }

    Views.SagaView view() {
        boolean stalled = steps.stream().anyMatch(step -> step.id().equals(stepId()));
        String state =
                hasEnded() ? stage.name() : stalled ? "NEEDS_ATTENTION" : error.isEmpty() ? "RUNNING" : "ROLLING_BACK";
        String reason = Stream.of(
                        request.by().reason(),
                        subject(),
                        error,
                        undoCommand()
                                .filter(any -> stage == Stage.DONE)
                                .map(command -> "to undo, run: " + command)
                                .orElse(""))
                .filter(part -> !part.isEmpty())
                .collect(Collectors.joining("; "));
        return new Views.SagaView(
                id,
                request.group(),
                "snapshot-restore",
                request.claim(),
                state,
                request.by().user(),
                reason,
                started,
                Optional.of(updated).filter(any -> hasEnded()),
                steps,
                Optional.empty(),
                stalled ? List.of(remedy()) : List.of());
    }

    String stepId() {
        return stage.name().toLowerCase(Locale.ROOT).replace("_", "");
    }
}
