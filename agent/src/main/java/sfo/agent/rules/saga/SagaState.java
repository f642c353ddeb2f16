package sfo.agent.rules.saga;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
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

    public SagaState apply(SagaEvent event) {
        SagaState next = changedBy(event);
        return next.opened.isEmpty() ? next : next.with(history.after(event, next));
    }

    private SagaState with(SagaHistory newHistory) {
        return new SagaState(
                ordinal,
                opened,
                before,
                marks,
                notes,
                millis,
                attempts,
                back,
                wasOpen,
                why,
                undo,
                permitted,
                handOver,
                adjusting,
                ended,
                evicted,
                newHistory);
    }

    /** After a gap in the ordinals, any step without a known result may have changed the host. */
    private SagaState changedBy(SagaEvent event) {
        if (opened.isEmpty() && !(event instanceof SagaEvent.Opened)) {
            return at(event.ordinal());
        }
        if (event instanceof SagaEvent.Compacted e) {
            return (e.first() == ordinal + 1 ? this : doubtful()).at(e.ordinal());
        }
        if (event.ordinal() != ordinal + 1) {
            return doubtful().at(event.ordinal() - 1).changedBy(event);
        }
        SagaState next = at(event.ordinal());
        if (event instanceof SagaEvent.Opened e) {
            return next.with(Optional.of(e), before, back, "");
        } else if (event instanceof SagaEvent.Checkpointed e) {
            return next.with(opened, Optional.of(e.before()), back, why);
        } else if (event instanceof SagaEvent.StepIntended e) {
            return next.mark(e.step(), Mark.INTENDED, "", 0, 0);
        } else if (event instanceof SagaEvent.StepDone e) {
            return next.mark(e.step(), Mark.DONE, "", e.millis(), 0);
        } else if (event instanceof SagaEvent.StepFailed e) {
            return next.mark(e.step(), Mark.FAILED, e.why(), e.millis(), 0);
        } else if (event instanceof SagaEvent.TurnedBack e) {
            return next.with(opened, before, true, e.why());
        } else if (event instanceof SagaEvent.InverseIntended e) {
            return next.mark(
                    e.step(), Mark.UNDOING, notes.getOrDefault(e.step(), ""), 0, attempts.getOrDefault(e.step(), 0));
        } else if (event instanceof SagaEvent.StepUndone e) {
            return at(e.ordinal(), e.evicted())
                    .mark(e.step(), Mark.UNDONE, notes.getOrDefault(e.step(), ""), e.millis(), 0);
        } else if (event instanceof SagaEvent.InverseFailed e) {
            return at(e.ordinal(), e.evicted()).mark(e.step(), Mark.FAILED, e.why(), 0, e.attempt());
        } else if (event instanceof SagaEvent.UndoRequested e) {
            return next.adjust(Planner.withoutMirrorSteps(plan()), before, adjusting)
                    .handing(Optional.of(e), Optional.empty(), Optional.empty(), ended);
        } else if (event instanceof SagaEvent.Permitted e) {
            return next.handing(undo, Optional.of(e), handOver, ended);
        } else if (event instanceof SagaEvent.HandOverEnded e) {
            return next.handing(undo, permitted, Optional.of(e), ended);
        } else if (event instanceof SagaEvent.UndoGivenUp e) {
            // Proceed even if the gateway is down, because no other appliance would serve the group instead.
            return next.adjust(
                            PlanVariants.withFallback(plan(), Resource.RaisedInterface.Fallback.CARRIER),
                            before,
                            adjusting)
                    .forwardAgain(e.why());
        } else if (event instanceof SagaEvent.Ended e) {
            return next.handing(undo, permitted, handOver, Optional.of(e));
        }
        if (event instanceof SagaEvent.AdjustIntended e) {
            return next.adjust(plan(), before, Optional.of(e));
        } else if (event instanceof SagaEvent.AdjustEnded e) {
            return e.done() && adjusting.isPresent()
                    ? next.adjusted(adjusting.orElseThrow())
                    : next.adjust(plan(), before, Optional.empty());
        }
        throw new IllegalStateException("no rule for " + event);
    }

    /** Marks each step without a known result as failed, so that it will be reverted. */
    private SagaState doubtful() {
        SagaState doubtful = this;
        for (Step step : opened.map(o -> o.plan().steps()).orElse(List.of())) {
            if (mark(step) != Mark.DONE && mark(step) != Mark.UNDONE) {
                doubtful =
                        doubtful.mark(step.id(), Mark.FAILED, "the journal has no record of this step's result", 0, 0);
            }
        }
        return doubtful;
    }

    private SagaState at(long newOrdinal) {
        return at(newOrdinal, List.of());
    }

    private SagaState at(long newOrdinal, List<String> newlyEvicted) {
        return new SagaState(
                newOrdinal,
                opened,
                before,
                marks,
                notes,
                millis,
                attempts,
                back,
                wasOpen,
                why,
                undo,
                permitted,
                handOver,
                adjusting,
                ended,
                Stream.concat(evicted.stream(), newlyEvicted.stream())
                        .distinct()
                        .toList(),
                history);
    }

    private SagaState with(
            Optional<SagaEvent.Opened> newOpened,
            Optional<Map<String, Facts>> newBefore,
            boolean newBack,
            String newWhy) {
        return new SagaState(
                ordinal,
                newOpened,
                newBefore,
                marks,
                notes,
                millis,
                attempts,
                newBack,
                wasOpen || (newBack && !back && isOpen()),
                newWhy,
                undo,
                permitted,
                handOver,
                adjusting,
                newBack == back ? ended : Optional.empty(),
                evicted,
                history);
    }

    /** Runs the plan forward again for every step that is not done. Keeps the original checkpoint. */
    private SagaState forwardAgain(String newWhy) {
        Map<String, Mark> held = new HashMap<>(marks);
        held.values().removeIf(mark -> mark != Mark.DONE);
        return new SagaState(
                ordinal,
                opened,
                before,
                Map.copyOf(held),
                Map.of(),
                millis,
                Map.of(),
                false,
                wasOpen,
                newWhy,
                Optional.empty(),
                permitted,
                handOver,
                adjusting,
                Optional.empty(),
                evicted,
                history);
    }

    private SagaState mark(String step, Mark mark, String note, long took, int attempt) {
        return new SagaState(
                ordinal,
                opened,
                before,
                put(marks, step, mark),
                put(notes, step, note),
                put(millis, step, took),
                put(attempts, step, attempt),
                back,
                wasOpen,
                why,
                undo,
                permitted,
                handOver,
                adjusting,
                ended,
                evicted,
                history);
    }

    private SagaState handing(
            Optional<SagaEvent.UndoRequested> newUndo,
            Optional<SagaEvent.Permitted> newPermitted,
            Optional<SagaEvent.HandOverEnded> newHandOver,
            Optional<SagaEvent.Ended> newEnded) {
        return new SagaState(
                ordinal,
                opened,
                before,
                marks,
                notes,
                millis,
                attempts,
                back,
                wasOpen,
                why,
                newUndo,
                newPermitted,
                newHandOver,
                adjusting,
                newEnded,
                evicted,
                history);
    }

    /** Marks the new plan's steps as done. Steps that existed before keep their original checkpoint. */
    private SagaState adjusted(SagaEvent.AdjustIntended change) {
        Map<String, Facts> facts = new HashMap<>(change.before());
        facts.putAll(before.orElse(Map.of()));
        SagaState changed = adjust(change.plan(), Optional.of(Map.copyOf(facts)), Optional.empty());
        for (Step step : change.plan().steps()) {
            changed = changed.mark(step.id(), Mark.DONE, "", 0, 0);
        }
        return changed;
    }

    private SagaState adjust(Plan plan, Optional<Map<String, Facts>> facts, Optional<SagaEvent.AdjustIntended> change) {
        SagaEvent.Opened o = opened.orElseThrow();
        SagaEvent.Opened replanned = new SagaEvent.Opened(
                o.ordinal(), o.saga(), o.kind(), plan, o.claim(), o.boot(), o.user(), o.reason(), o.dossier(), o.at());
        return new SagaState(
                ordinal,
                Optional.of(replanned),
                facts,
                marks,
                notes,
                millis,
                attempts,
                back,
                wasOpen,
                why,
                undo,
                permitted,
                handOver,
                change,
                ended,
                evicted,
                history);
    }

    private static <V> Map<String, V> put(Map<String, V> map, String key, V value) {
        Map<String, V> changed = new HashMap<>(map);
        changed.put(key, value);
        return Map.copyOf(changed);
    }
}
