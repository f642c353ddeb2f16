package sfo.agent.rules.saga;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import sfo.agent.rules.saga.SagaState.Mark;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/** Decides what a saga does next. The same rules serve a first run, a restart, a rollback and an undo. */
public final class SagaRules {
    /** The number of attempts to revert a step before it is left to the operator. */
    public static final int MAX_ATTEMPTS = 3;

    private SagaRules() {}

    /** The next action, as derived from the state alone. */
    sealed interface Act {
        /** Inspect every step's resource, then store the checkpoint. */
        record Checkpoint() implements Act {}

        /** Store the intent, then apply. */
        record Do(Step step) implements Act {}

        /** Record the step as failed without running it. */
        record Fail(Step step, String why) implements Act {}

        /** Store the intent of the inverse, then revert. */
        record Undo(Step step) implements Act {}

        record TurnBack(String why) implements Act {}

        /** All resources are stopped: offer the group to the destination. */
        record HandOver() implements Act {}

        /** A resource cannot be stopped: abandon the undo and apply the plan again. */
        record GiveUpUndo(String why) implements Act {}

        record End(Outcome outcome, List<String> openItems) implements Act {}
    }

    /**
     * Handles one input.
     *
     * @param mayOpen whether a permit, if this saga needs one, is still valid
     * @param released whether another appliance owns the group, or may own it because this one has rebooted
     */
    public static SagaDecision on(SagaState state, SagaInput input, boolean mayOpen, boolean released, Instant now) {
        SagaContext t = new SagaContext(state, mayOpen, released, now);
        switch (input) {
            case SagaInput.Open in -> {
                if (state.opened().isEmpty()) {
                    t.store(n -> in.event());
                    t.advance();
                }
            }
            case SagaInput.JournalRead in -> journalRead(t, in);
            case SagaInput.CheckpointTaken in -> {
                if (state.before().isEmpty() && state.opened().isPresent()) {
                    t.store(n -> in.error().isEmpty()
                            ? new SagaEvent.Checkpointed(n, in.before(), now)
                            : new SagaEvent.TurnedBack(n, "checkpoint: " + in.error(), now));
                    t.advance();
                }
            }
            case SagaInput.Applied in -> {
                if (state.marks().get(in.step()) == Mark.INTENDED) {
                    t.store(n -> in.error().isEmpty()
                            ? new SagaEvent.StepDone(n, in.step(), in.millis(), now)
                            : new SagaEvent.StepFailed(n, in.step(), in.error(), in.millis(), now));
                    t.advance();
                }
            }
            case SagaInput.Reverted in -> {
                if (state.marks().get(in.step()) == Mark.UNDOING) {
                    int failures = state.attempts().getOrDefault(in.step(), 0) + 1;
                    t.store(n -> in.error().isEmpty()
                            ? new SagaEvent.StepUndone(n, in.step(), in.millis(), now, in.evicted())
                            : new SagaEvent.InverseFailed(n, in.step(), in.error(), failures, now, in.evicted()));
                    t.advance();
                }
            }
            case SagaInput.Checked in -> checked(t, in);
            case SagaInput.Undo in -> {
                if (!state.back() && state.opened().isPresent()) {
                    t.store(n -> new SagaEvent.UndoRequested(
                            n, in.to(), in.user(), in.reason(), now, in.move(), in.force()));
                    t.turnBack(in.move() ? "move" : "undo");
                }
                t.advance();
            }
            case SagaInput.Release in -> release(t, in.why());
            case SagaInput.StorePermit in -> {
                SagaEvent.Permitted permit =
                        new SagaEvent.Permitted(state.ordinal() + 1, in.claim(), in.targets(), in.validMillis(), now);
                t.store(n -> permit);
                t.act(new SagaEffect.TellPermitStored(permit));
            }
            case SagaInput.HandedOver in -> {
                if (state.handOver().isEmpty() && state.undo().isPresent()) {
                    t.store(n -> new SagaEvent.HandOverEnded(n, in.opened(), in.why(), now));
                    t.advance();
                }
            }
            case SagaInput.AdjustPrepared in -> {
                boolean serves = state.ended().isPresent() && !state.back() && !released;
                String error = serves ? in.error() : "this appliance no longer serves the group";
                boolean changes =
                        serves && !Adjustment.between(state.plan(), in.plan()).isNothing();
                if (error.isEmpty() && changes) {
                    t.store(n -> new SagaEvent.AdjustIntended(n, in.plan(), in.before(), now));
                }
                t.act(
                        error.isEmpty() && changes
                                ? new SagaEffect.Adjust()
                                : new SagaEffect.TellAdjusted(AdjustResult.of(error)));
            }
            case SagaInput.AdjustOver in -> {
                if (state.adjusting().isPresent()) {
                    t.store(n -> new SagaEvent.AdjustEnded(
                            n, in.result().applied(), in.result().error(), now));
                    t.act(new SagaEffect.TellAdjusted(in.result()));
                }
            }
            case SagaInput.Report _ -> report(t);
        }
        return t.end();
    }

    private static void report(SagaContext t) {
        if (t.state().opened().isEmpty()) {
            t.act(new SagaEffect.TellNeverOpened());
        } else if (t.state().ended().isPresent()) {
            t.act(new SagaEffect.TellEnded());
        } else if (next(t.state(), true, false).contains(new Act.HandOver())) {
            t.act(new SagaEffect.TellReleased()); // The member may have lost the first notification.
        }
    }

    private static void release(SagaContext t, String why) {
        SagaState state = t.state();
        if (state.adjusting().isPresent()) {
            return; // Wait for the change to end, because its steps would conflict with the reverts.
        }
        if (state.opened().isEmpty() || (state.back() && state.ended().isPresent())) {
            report(t);
            return;
        }
        if (!state.back()) {
            t.turnBack(why);
        }
        t.advance();
    }

    private static void journalRead(SagaContext t, SagaInput.JournalRead in) {
        SagaState state = t.state();
        if (in.again()) {
            // Answer any request whose events the journal failed to store.
            report(t);
            if (state.ended().isPresent() && state.adjusting().isEmpty()) {
                boolean stored = in.asked()
                        .filter(plan -> Adjustment.between(state.plan(), plan).isNothing())
                        .isPresent();
                t.act(new SagaEffect.TellAdjusted(AdjustResult.of(stored ? "" : "the journal could not be written")));
            }
        }
        if (state.opened().isEmpty()) {
            return;
        }
        if (state.adjusting().isPresent()) {
            if (in.sameBoot()) {
                t.act(new SagaEffect.AdjustBack("the agent was restarted"));
            } else {
                // Do not restore the previous plan. The reboot removed all resources, and starting them again would
                // serve the group without a confirmed claim.
                t.store(n -> new SagaEvent.AdjustEnded(n, false, "this appliance rebooted", t.now()));
            }
        }
        t.act(new SagaEffect.TellMoved());
        if (state.ended().isPresent()) {
            return;
        }
        Instant begun = state.opened().orElseThrow().at();
        if (in.repaired().filter(begun::isBefore).isPresent()) {
            // Events may be missing, including a permit for another appliance, so an operator must decide.
            t.store(n -> new SagaEvent.Ended(n, Outcome.NEEDS_ATTENTION, notKnown(state), t.now()));
            t.act(new SagaEffect.TellEnded());
            return;
        }
        if (state.back() || !in.sameBoot()) {
            state.marked(Mark.UNDOING).forEach(step -> t.act(new SagaEffect.Revert(step, 0)));
            // Start the rollback before marking the interrupted steps as failed, because the rollback's event records
            // whether an interface was being opened.
            if (!state.back()) {
                t.turnBack("this appliance rebooted during the operation");
            }
            cutOff(t);
            t.advance();
        } else {
            // Verify the completed steps before running further ones.
            t.act(new SagaEffect.Check(state.marked(Mark.DONE).stream()
                    .filter(step -> !step.resource().isProof())
                    .toList()));
        }
    }

    private static List<String> notKnown(SagaState state) {
        List<String> items = new ArrayList<>();
        items.add(
                "the journal was repaired and may be missing the last steps of this operation; reboot this appliance to clear anything the operation left behind");
        for (Step step : state.plan().steps()) {
            if (!step.resource().isProof() && state.mark(step) != Mark.UNDONE) {
                items.add(step.resource().title() + ": " + state.mark(step).word() + ", according to the journal");
            }
        }
        return List.copyOf(items);
    }

    private static void checked(SagaContext t, SagaInput.Checked in) {
        SagaState state = t.state();
        if (state.ended().isPresent()) {
            return;
        }
        if (!in.missing().isEmpty() || state.back()) {
            if (!state.back()) {
                t.turnBack(in.missing() + " was no longer in place after the agent restarted");
            }
            cutOff(t);
        } else {
            // Inspect the host for the outcome of the interrupted steps.
            state.marked(Mark.INTENDED).forEach(step -> t.act(new SagaEffect.Settle(step)));
        }
        t.advance();
    }

    /**
     * Fails the steps that a restart interrupted, so that a rollback does not wait for them. Reverting them ends their
     * processes.
     */
    private static void cutOff(SagaContext t) {
        for (Step step : t.state().marked(Mark.INTENDED)) {
            t.store(n -> new SagaEvent.StepFailed(n, step.id(), "interrupted by an agent restart", 0, t.now()));
        }
    }

    /**
     * The actions to start now. A step whose intent is stored is already running, and is not returned again.
     *
     * @param mayOpen whether a permit, if this saga needs one, is still valid
     * @param released whether another appliance may own the group
     */
    static List<Act> next(SagaState state, boolean mayOpen, boolean released) {
        if (state.opened().isEmpty() || state.ended().isPresent()) {
            return List.of();
        }
        if (state.before().isEmpty()) {
            return state.back() ? List.of(new Act.End(Outcome.UNDONE, List.of())) : List.of(new Act.Checkpoint());
        }
        return state.back() ? back(state, released) : forward(state, mayOpen);
    }

    private static List<Act> forward(SagaState state, boolean mayOpen) {
        List<Step> broken =
                state.marked(Mark.FAILED).stream().filter(Step::essential).toList();
        boolean underWay = !state.marked(Mark.INTENDED).isEmpty();
        if (!broken.isEmpty()) {
            Step first = broken.get(0);
            String why = first.resource().title() + ": " + state.notes().getOrDefault(first.id(), "");
            return underWay ? List.of() : List.of(new Act.TurnBack(why));
        }
        List<Act> acts = new ArrayList<>();
        for (Step step : state.marked(Mark.WAITING)) {
            if (step.after().stream().allMatch(id -> isOver(state, id))) {
                boolean late = step.phase() == Phase.OPEN && state.needsPermit() && !mayOpen;
                acts.add(
                        late
                                ? new Act.Fail(step, "the handover permit expired before the interface could be opened")
                                : new Act.Do(step));
            }
        }
        if (acts.isEmpty() && !underWay) {
            List<Step> never = state.marked(Mark.WAITING);
            acts.add(
                    never.isEmpty()
                            ? new Act.End(Outcome.DONE, List.of())
                            : new Act.TurnBack(
                                    never.get(0).resource().title() + ": depends on a step that cannot complete"));
        }
        return acts;
    }

    /** Whether the step has succeeded, or has failed and is not essential. */
    private static boolean isOver(SagaState state, String id) {
        return state.plan()
                .step(id)
                .map(s -> state.mark(s) == Mark.DONE || (state.mark(s) == Mark.FAILED && !s.essential()))
                .orElse(false);
    }

    private static List<Act> back(SagaState state, boolean released) {
        List<Act> acts = new ArrayList<>();
        List<String> stuck = new ArrayList<>();
        List<String> kept = new ArrayList<>();
        // A running step must end before it is reverted, or it could take effect after its revert.
        boolean underWay = !state.marked(Mark.UNDOING).isEmpty()
                || !state.marked(Mark.INTENDED).isEmpty();
        for (Step step : state.plan().steps()) {
            if (!touched(state, step) || state.mark(step) == Mark.UNDOING || state.mark(step) == Mark.INTENDED) {
                continue;
            }
            if (state.attempts().getOrDefault(step.id(), 0) >= MAX_ATTEMPTS) {
                stuck.add(step.resource().title() + ": " + state.notes().getOrDefault(step.id(), ""));
            } else if (state.plan().steps().stream()
                    .noneMatch(later -> later.after().contains(step.id()) && touched(state, later))) {
                acts.add(new Act.Undo(step));
            } else {
                kept.add(step.resource().title() + ": left in place because another resource depends on it");
            }
        }
        if (!acts.isEmpty() || underWay) {
            return List.copyOf(acts);
        }
        boolean handsOver = state.undo().isPresent() && state.handOver().isEmpty();
        if (!stuck.isEmpty() && handsOver && !released) {
            return List.of(new Act.GiveUpUndo("failed to stop resources: " + String.join("; ", stuck)));
        } else if (!stuck.isEmpty()) {
            stuck.addAll(kept);
            return List.of(new Act.End(Outcome.NEEDS_ATTENTION, stuck));
        }
        return List.of(handsOver ? new Act.HandOver() : new Act.End(Outcome.UNDONE, List.of()));
    }

    /**
     * Whether clients may finish their requests before this step is reverted. Only a planned handover has time to wait
     * for them, because this appliance still owns the group and can serve it.
     *
     * @param latest the latest request to revert that this agent process has received
     */
    public static boolean drainsBefore(SagaState state, Step step, SagaRequest latest) {
        return step.resource() instanceof Resource.OpenInterface
                && latest instanceof SagaInput.Undo undo
                && !undo.failing()
                && state.attempts().getOrDefault(step.id(), 0) == 0
                && state.undo().isPresent();
    }

    /** Whether the step may have changed the host. */
    private static boolean touched(SagaState state, Step step) {
        Mark mark = state.mark(step);
        return mark != Mark.WAITING && mark != Mark.UNDONE;
    }
}
