package sfo.agent.rules.saga;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/**
 * A saga's state, derived from its events.
 *
 * @param before the checkpoint, by step id; empty until it is taken
 * @param marks each step's status, by step id; a step without an entry is waiting
 * @param notes the last error, by step id
 * @param millis the duration of the step's last action, by step id
 * @param attempts how often the step's inverse failed, by step id
 * @param back whether the saga is running the inverses
 * @param wasOpen whether an interface may have been up when the saga began to revert its steps; if so, clients may have
 *     written data
 * @param evicted the local processes and mounts that were ended because they held a volume
 */
public record SagaState(
        long ordinal,
        Optional<SagaEvent.Opened> opened,
        Optional<Map<String, Facts>> before,
        Map<String, Mark> marks,
        Map<String, String> notes,
        Map<String, Long> millis,
        Map<String, Integer> attempts,
        boolean back,
        boolean wasOpen,
        String why,
        Optional<SagaEvent.UndoRequested> undo,
        Optional<SagaEvent.Permitted> permitted,
        Optional<SagaEvent.HandOverEnded> handOver,
        Optional<SagaEvent.AdjustIntended> adjusting,
        Optional<SagaEvent.Ended> ended,
        List<String> evicted,
        SagaHistory history) {
    public enum Mark {
        WAITING,
        /** The intent is stored. The step is running, or was when the agent died. */
        INTENDED,
        DONE,
        FAILED,
        /** The step is being reverted. */
        UNDOING,
        UNDONE;

        /** The name shown to operators. */
        public String word() {
            return switch (this) {
                case WAITING -> "waiting";
                case INTENDED -> "running";
                case DONE -> "done";
                case FAILED -> "failed";
                case UNDOING -> "undoing";
                case UNDONE -> "undone";
            };
        }
    }

    public static final SagaState EMPTY = new SagaState(
            0,
            Optional.empty(),
            Optional.empty(),
            Map.of(),
            Map.of(),
            Map.of(),
            Map.of(),
            false,
            false,
            "",
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            SagaHistory.EMPTY);

    public Plan plan() {
        return opened.orElseThrow().plan();
    }

    public Mark mark(Step step) {
        return marks.getOrDefault(step.id(), Mark.WAITING);
    }

    public Facts before(Step step) {
        return before.orElse(Map.of()).getOrDefault(step.id(), Facts.NOTHING);
    }

    /**
     * The state to which a step reverts; normally the checkpoint. Once clients may have been served, volumes are marked
     * as served, and the group's own resources are removed even if they predate the checkpoint. An earlier operation or
     * a lost journal can leave such resources behind.
     */
    public Facts goesBackTo(Step step) {
        // Force the unmount, except in a planned handover without --force. A handover can be abandoned if a volume is
        // busy, but any other release must complete.
        boolean force = undo.map(SagaEvent.UndoRequested::force).orElse(true);
        return force && ShutdownRules.isFileSystem(step) ? released(step).withForcedUnmount() : released(step);
    }

    private Facts released(Step step) {
        Resource resource = step.resource();
        if (!wasOpen) {
            return before(step);
        } else if (resource instanceof Resource.PrimaryVolume
                || resource instanceof Resource.MountedVolume
                || resource instanceof Resource.ImportedPool) {
            return before(step).with("served", "yes");
        }
        boolean groupsOwn = step.phase() != Phase.STORAGE
                && !(resource instanceof Resource.ClosedInterface)
                && !(resource instanceof Resource.FreeAddress);
        return groupsOwn ? Facts.NOTHING : before(step);
    }

    /**
     * Whether the saga was rolled back by a reboot or a failed failover after clients may have written data. The
     * resources are stopped, but this appliance must keep its claim, because no other appliance has those writes.
     */
    public boolean lostWhileOpen(String boot) {
        SagaEvent.Opened o = opened.orElseThrow();
        return wasOpen && (!isOf(boot) || (o.kind() == SagaEvent.Kind.FAILOVER && undo.isEmpty()));
    }

    /** Whether the saga began in this boot. The resources of an earlier boot no longer exist. */
    public boolean isOf(String boot) {
        return opened.filter(o -> o.boot().equals(boot)).isPresent();
    }

    /**
     * Whether bringing up the interfaces requires a valid handover permit. No permit is needed if this saga has had
     * them up before.
     */
    public boolean needsPermit() {
        return opened.orElseThrow().kind() == SagaEvent.Kind.HAND_OVER && !wasOpen;
    }

    /** The name of the command that started the handover, for messages. */
    public String handOverWord() {
        return undo.filter(SagaEvent.UndoRequested::move).isPresent() ? "move" : "undo";
    }

    /** Whether an interface is open, or is being opened. */
    private boolean isOpen() {
        return plan().steps().stream()
                .filter(step -> step.resource() instanceof Resource.OpenInterface)
                .anyMatch(step -> mark(step) == Mark.INTENDED || mark(step) == Mark.DONE);
    }

    public List<Step> marked(Mark mark) {
        return plan().steps().stream().filter(s -> mark(s) == mark).toList();
    }

    /** After a gap in the ordinals, any step without a known result may have changed the host. */
    public SagaState apply(SagaEvent event) {
        Draft next = new Draft();
        next.ordinal = event.ordinal();
        if (opened.isEmpty() && !(event instanceof SagaEvent.Opened)) {
            return next.state();
        }
        long first = event instanceof SagaEvent.Compacted e ? e.first() : event.ordinal();
        if (first != ordinal + 1) {
            next.doubt();
        }
        next.apply(event);
        next.history = history.after(event, next.state());
        return next.state();
    }

    /** A mutable builder of the next state. */
    private final class Draft {
        long ordinal = ordinal();
        Optional<SagaEvent.Opened> opened = opened();
        Optional<Map<String, Facts>> before = before();
        final Map<String, Mark> marks = new HashMap<>(marks());
        final Map<String, String> notes = new HashMap<>(notes());
        final Map<String, Long> millis = new HashMap<>(millis());
        final Map<String, Integer> attempts = new HashMap<>(attempts());
        boolean back = back();
        boolean wasOpen = wasOpen();
        String why = why();
        Optional<SagaEvent.UndoRequested> undo = undo();
        Optional<SagaEvent.Permitted> permitted = permitted();
        Optional<SagaEvent.HandOverEnded> handOver = handOver();
        Optional<SagaEvent.AdjustIntended> adjusting = adjusting();
        Optional<SagaEvent.Ended> ended = ended();
        final Set<String> evicted = new LinkedHashSet<>(evicted());
        SagaHistory history = history();

        void apply(SagaEvent event) {
            switch (event) {
                case SagaEvent.Compacted _ -> {}
                case SagaEvent.Opened e -> {
                    opened = Optional.of(e);
                    why = "";
                }
                case SagaEvent.Checkpointed e -> before = Optional.of(e.before());
                case SagaEvent.StepIntended e -> mark(e.step(), Mark.INTENDED, "", 0, 0);
                case SagaEvent.StepDone e -> mark(e.step(), Mark.DONE, "", e.millis(), 0);
                case SagaEvent.StepFailed e -> mark(e.step(), Mark.FAILED, e.why(), e.millis(), 0);
                case SagaEvent.TurnedBack e -> turnBack(e.why());
                case SagaEvent.InverseIntended e ->
                    mark(
                            e.step(),
                            Mark.UNDOING,
                            notes.getOrDefault(e.step(), ""),
                            0,
                            attempts.getOrDefault(e.step(), 0));
                case SagaEvent.StepUndone e -> {
                    evicted.addAll(e.evicted());
                    mark(e.step(), Mark.UNDONE, notes.getOrDefault(e.step(), ""), e.millis(), 0);
                }
                case SagaEvent.InverseFailed e -> {
                    evicted.addAll(e.evicted());
                    mark(e.step(), Mark.FAILED, e.why(), 0, e.attempt());
                }
                case SagaEvent.UndoRequested e -> {
                    replan(Planner.withoutMirrorSteps(plan()));
                    undo = Optional.of(e);
                    permitted = Optional.empty();
                    handOver = Optional.empty();
                }
                case SagaEvent.Permitted e -> permitted = Optional.of(e);
                case SagaEvent.HandOverEnded e -> handOver = Optional.of(e);
                case SagaEvent.UndoGivenUp e -> forwardAgain(e.why());
                case SagaEvent.Ended e -> ended = Optional.of(e);
                case SagaEvent.AdjustIntended e -> adjusting = Optional.of(e);
                case SagaEvent.AdjustEnded e -> {
                    adjusting.filter(_ -> e.done()).ifPresent(this::adjusted);
                    adjusting = Optional.empty();
                }
            }
        }

        /** Marks each step without a known result as failed, so that it will be reverted. */
        void doubt() {
            for (Step step : opened.map(o -> o.plan().steps()).orElse(List.of())) {
                Mark mark = marks.get(step.id());
                if (mark != Mark.DONE && mark != Mark.UNDONE) {
                    mark(step.id(), Mark.FAILED, "the journal has no record of this step's result", 0, 0);
                }
            }
        }

        private void turnBack(String reason) {
            if (!back) {
                wasOpen |= state().isOpen();
                ended = Optional.empty();
            }
            back = true;
            why = reason;
        }

        /** Runs the plan forward again for every step that is not done. Keeps the original checkpoint. */
        private void forwardAgain(String reason) {
            // Proceed even if the gateway is down, because no other appliance would serve the group instead.
            replan(PlanVariants.withFallback(plan(), Resource.RaisedInterface.Fallback.CARRIER));
            marks.values().removeIf(mark -> mark != Mark.DONE);
            notes.clear();
            attempts.clear();
            back = false;
            why = reason;
            undo = Optional.empty();
            ended = Optional.empty();
        }

        /** Marks the new plan's steps as done. Steps that existed before keep their original checkpoint. */
        private void adjusted(SagaEvent.AdjustIntended change) {
            Map<String, Facts> facts = new HashMap<>(change.before());
            facts.putAll(before.orElse(Map.of()));
            before = Optional.of(Map.copyOf(facts));
            replan(change.plan());
            change.plan().steps().forEach(step -> mark(step.id(), Mark.DONE, "", 0, 0));
        }

        private void mark(String step, Mark mark, String note, long took, int attempt) {
            marks.put(step, mark);
            notes.put(step, note);
            millis.put(step, took);
            attempts.put(step, attempt);
        }

        private void replan(Plan plan) {
            SagaEvent.Opened o = opened.orElseThrow();
            opened = Optional.of(new SagaEvent.Opened(
                    o.ordinal(),
                    o.saga(),
                    o.kind(),
                    plan,
                    o.claim(),
                    o.boot(),
                    o.user(),
                    o.reason(),
                    o.dossier(),
                    o.at()));
        }

        SagaState state() {
            return new SagaState(
                    ordinal,
                    opened,
                    before,
                    Map.copyOf(marks),
                    Map.copyOf(notes),
                    Map.copyOf(millis),
                    Map.copyOf(attempts),
                    back,
                    wasOpen,
                    why,
                    undo,
                    permitted,
                    handOver,
                    adjusting,
                    ended,
                    List.copyOf(evicted),
                    history);
        }
    }
}
