package sfo.ops.snapshot;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.faults.Faults;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.snapshot.files.Tree;
import sfo.ops.snapshot.files.TreeCopy;
import sfo.ops.volume.quota.VolumeLimits;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.control.SnapshotView;
import sfo.protocol.control.Views;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Reason;
import sfo.protocol.model.SnapshotName;
import sfo.protocol.plan.Phase;

/**
 * Runs a restore from its stored state until it ends or cannot continue. Each step is logged on the volume before it
 * runs.
 */
record RestoreSaga(
        Catalog catalog,
        Exec exec,
        Path scratch,
        Optional<Faults> faults,
        Cancellation cancellation,
        Consumer<Progress> progress,
        Call call) {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreSaga.class);
    private static final Duration SERVERS = Duration.ofSeconds(90);
    private static final Duration CLOCK_SKEW = Duration.ofHours(1);
    private static final int KEPT_SHOWN = 10;

    SnapshotRestore.Preview preview(SnapshotRestore request) throws IOException, HostException {
        return new RestoreSteps(catalog, request, Optional.empty(), exec, scratch, cancellation, call).preview();
    }

    private RestoreSteps steps(RestoreState state, Consumer<String> detail) {
        return new RestoreSteps(
                catalog,
                state.request(),
                Optional.of(state.plan()),
                exec,
                scratch,
                cancellation,
                call.reportingTo(detail));
    }

    Answer begin(SnapshotRestore request) throws IOException, HostException {
        SnapshotRestore.Preview plan = preview(request);
        Set<String> taken = catalog.ids(call).stream().map(SnapshotName::shown).collect(Collectors.toSet());
        String label = Stream.iterate(catalog.log().all().size() + 1, number -> number + 1)
                .map(number -> "before-restore-" + number)
                .filter(name -> !taken.contains(name))
                .findFirst()
                .orElseThrow();
        Instant now = Instant.now();
        RestoreState state = RestoreState.begin(
                request,
                plan,
                Optional.of(new SnapshotName(label, SnapshotView.RESTORE, now).id())
                        .filter(any -> plan.saves()),
                now);
        catalog.log().write(state);
        return finish(state);
    }

    /**
     * Resumes an interrupted restore automatically, unless a member with an older release could have served the
     * half-restored data in the meantime.
     */
    void resume(RestoreState state, Claim claim) throws IOException, HostException {
        boolean overwrites = state.stage() == RestoreState.Stage.COPY || state.stage() == RestoreState.Stage.ROLL_BACK;
        if (!state.request().uncheckedMembers()
                || !state.plan().replaces()
                || claim.equals(state.request().claim())) {
            finish(state);
            return;
        }
        var step = new Views.StepView(
                state.stepId(),
                Phase.STORAGE,
                title(state),
                "failed",
                0,
                "the group has changed hands, and a member's release was unknown when the restore began; check that no client has written since");
        RestoreState next = state.then(overwrites ? state.stage() : RestoreState.Stage.DISCARD, step, Instant.now());
        store(next);
        if (!overwrites) {
            finish(next);
        }
    }

    Answer finish(RestoreState from) {
        RestoreState state = from;
        List<Reason> closed = List.of();
        try {
            flush();
            while (!state.hasEnded()) {
                RestoreState next = step(state, state.equals(from));
                if (state.stage() == RestoreState.Stage.SAVE
                        && !new Tree(catalog.root())
                                .find(Tree.named(state.request().to()))
                                .exists()) {
                    next = next.withAbsentDestination();
                }
                if (next.stage() == RestoreState.Stage.DONE) {
                    // The shares are still offline, and a survivor would repeat the step.
                    closed = catalog.access().setRights(state.request(), call);
                    flush();
                }
                store(next);
                if (next.stage() == state.stage()) {
                    return Answer.of(
                            ExitCode.NEEDS_ATTENTION,
                            "the restore of " + next.subject() + " cannot continue: " + next.error() + "; "
                                    + next.remedy());
                }
                state = next;
            }
            LOG.info(
                    "The restore of {} for {} has ended: {} {}",
                    state.subject(),
                    state.request().by().user(),
                    state.stage(),
                    state.error());
            Answer outcome = answer(state, kept(catalog.putBack(call))).besides(closed);
            try {
                serveAgain(state);
                catalog.removeFetched(cancellation, call);
                return outcome;
            } catch (HostException e) {
                return new Answer(
                        ExitCode.NEEDS_ATTENTION,
                        "not everything is served again: " + e.getMessage() + ". " + outcome.text(),
                        List.of(),
                        outcome.body());
            }
        } catch (IOException | HostException e) {
            LOG.warn("The restore of {} was interrupted: {}", state.subject(), e.toString());
            return Answer.of(
                    ExitCode.NEEDS_ATTENTION,
                    "the restore was interrupted: " + e.getMessage()
                            + ". The active appliance completes it or rolls it back; to see which, run: sfo history "
                            + catalog.group());
        }
    }

    void abandon(RestoreState state) throws IOException, HostException {
        if (state.afterFailure() == RestoreState.Stage.DISCARD) {
            discard(state, steps(state, detail -> {}));
        }
        store(state.then(
                RestoreState.Stage.ABANDONED,
                new Views.StepView("abandon", Phase.STORAGE, "Abandon the restore", "done", 0, ""),
                Instant.now()));
        catalog.putBack(call);
        serveAgain(state);
        catalog.removeFetched(cancellation, call);
    }

    private void store(RestoreState state) throws IOException, HostException {
        cancellation.check();
        try {
            catalog.log().write(state);
        } catch (IOException full) {
            // On btrfs and ZFS, the reserve that the log has just deleted is free only after a commit.
            flush();
            catalog.log().write(state);
        }
        flush();
    }

    private void flush() throws HostException {
        catalog.access().flush(catalog.group(), catalog.volume(), call);
    }

    /** @param resumed whether the step may have been started before */
    private RestoreState step(RestoreState state, boolean resumed) throws HostException {
        String title = title(state);
        long began = System.nanoTime();
        Consumer<String> running = detail ->
                progress.accept(new Progress(state.id(), state.stepId(), title, "running", millisSince(began), detail));
        running.accept("");
        // The restored files may exceed a quota, and putting them in place needs room in it too.
        VolumeLimits limits = new VolumeLimits(catalog.root());
        List<Path> destination = List.of(Tree.named(state.request().to()));
        Faults.Act<String> act = () -> Io.TYPED.get(
                "cannot lift the quotas",
                () -> limits.without(destination, () -> perform(state, steps(state, running), saved(state, resumed))));
        String error;
        try {
            error = faults.isPresent()
                    ? faults.get().around("restore-" + state.stepId(), Faults.APPLY, call, act)
                    : act.run();
        } catch (HostException e) {
            error = String.valueOf(e.getMessage());
        }
        cancellation.check();
        Instant ended = Instant.now();
        var step = new Views.StepView(
                state.stepId(), Phase.STORAGE, title, error.isEmpty() ? "done" : "failed", millisSince(began), error);
        progress.accept(new Progress(state.id(), step.id(), title, step.state(), step.millis(), error));
        return state.then(error.isEmpty() ? state.afterSuccess() : state.afterFailure(), step, ended);
    }

    /**
     * Which closed files the step may replace: those that have not changed since they were saved. A restore that stops
     * the shares cannot tell its own earlier writes from a local program's, so it goes over them.
     */
    private static TreeCopy.Saved saved(RestoreState state, boolean resumed) {
        boolean oneFile = state.plan().oneFile();
        Optional<Instant> since =
                state.savedAt().or(() -> Optional.of(state.started()).filter(any -> oneFile));
        return (version, overwritten) -> since.isEmpty()
                || (resumed && overwritten && !oneFile)
                || version.changed().isBefore(since.get())
                // A clock that was once ahead must not make every file look new.
                || version.changed().isAfter(Instant.now().plus(CLOCK_SKEW));
    }

    /** Returns the error of a file operation; empty after success. */
    private String perform(RestoreState state, RestoreSteps steps, TreeCopy.Saved saved) throws HostException {
        try {
            switch (state.stage()) {
                case STOP -> awaitServers(state);
                case SAVE -> steps.save(state.undo().orElseThrow());
                case COPY -> {
                    if (state.plan().replaces()) {
                        steps.replace(state.request().snapshot(), state.undo(), saved);
                    } else {
                        steps.stage(state.request().snapshot());
                    }
                }
                case PLACE -> steps.unstage(true);
                case ROLL_BACK -> steps.replace(state.undo().orElseThrow(), Optional.empty(), saved);
                case DISCARD -> discard(state, steps);
                case DONE, UNDONE, ABANDONED -> throw new IllegalStateException("the restore has ended");
            }
            flush();
            return "";
        } catch (IOException | DirectoryIteratorException e) {
            return e.toString();
        }
    }

    private void discard(RestoreState state, RestoreSteps steps) throws IOException, HostException {
        if (state.undo().isPresent()) {
            catalog.remove(state.undo().get(), cancellation, call);
        }
        steps.unstage(false);
    }

    private static String title(RestoreState state) {
        return switch (state.stage()) {
            case STOP ->
                state.plan().stops().isEmpty()
                        ? "Check that no share or LUN is affected"
                        : "Stop " + String.join(", ", state.plan().stops());
            case SAVE ->
                "Save the current data as " + SnapshotName.shown(state.undo().orElseThrow());
            case COPY -> "Copy from " + state.source();
            case PLACE -> "Create " + state.request().to().substring(1);
            case ROLL_BACK -> "Put the saved data back";
            case DISCARD -> "Remove temporary copies";
            case DONE, UNDONE, ABANDONED -> throw new IllegalStateException("the restore has ended");
        };
    }

    private void awaitServers(RestoreState state) throws HostException {
        catalog.access().awaitServers(catalog.group(), state.plan().stops(), cancellation, call.atMost(SERVERS));
    }

    private void serveAgain(RestoreState state) throws HostException {
        if (!state.plan().stops().isEmpty()) {
            long began = System.nanoTime();
            awaitServers(state);
            progress.accept(new Progress(
                    state.id(),
                    "start",
                    "Start " + String.join(", ", state.plan().stops()),
                    "done",
                    millisSince(began),
                    ""));
        }
    }

    private static long millisSince(long nanos) {
        return Duration.ofNanos(System.nanoTime() - nanos).toMillis();
    }

    private static String kept(List<Path> files) {
        String names = files.stream()
                .limit(KEPT_SHOWN)
                .map(file -> file.toString().substring(1).replaceAll("\\p{Cntrl}", "?"))
                .collect(Collectors.joining(", "));
        return files.isEmpty()
                ? ""
                : "\nFiles that were open or had just been changed are kept, with their later writes: " + names
                        + (files.size() > KEPT_SHOWN ? " and " + (files.size() - KEPT_SHOWN) + " more" : "");
    }

    private Answer answer(RestoreState state, String kept) throws HostException {
        if (state.stage() != RestoreState.Stage.DONE) {
            return Answer.of(ExitCode.ROLLED_BACK, "the restore failed and was rolled back: " + state.error() + kept)
                    .with(new SnapshotRestore.Result(state.plan(), Optional.empty(), state.view()));
        }
        String undo = state.undoCommand()
                .map(command -> "To undo this, run: " + command)
                .orElse(
                        state.plan().changesNothing()
                                ? "Nothing had changed."
                                : state.plan().replaces() && !state.wasAbsent()
                                        ? "The replaced data was not saved."
                                        : "Nothing was replaced. To undo this, delete " + catalog.root()
                                                + state.request().to());
        return Answer.done(
                "Restored " + state.subject() + ". " + undo + kept,
                new SnapshotRestore.Result(state.plan(), state.undoCommand(), state.view()));
    }
}
