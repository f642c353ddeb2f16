package sfo.it.simulate;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.saga.AdjustResult;
import sfo.agent.rules.saga.Adjustment;
import sfo.agent.rules.saga.InterfaceRestart;
import sfo.agent.rules.saga.RepairRules;
import sfo.agent.rules.saga.SagaDecision;
import sfo.agent.rules.saga.SagaEffect;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/** Simulates the saga actor, which stores events before it runs their effects and replays them after a restart. */
final class Saga {
    private final Participant participant;
    private final String id;
    private final List<SagaEvent> log;
    private final Deque<SagaInput> inbox = new ArrayDeque<>();
    private SagaState state = SagaState.EMPTY;
    private OptionalLong openUntil = OptionalLong.of(Long.MIN_VALUE / 2);
    private boolean released;
    private boolean storing;
    private boolean repairing;
    private final List<SagaInput> afterAdjusting = new ArrayList<>();
    private Optional<SagaRequest.Adjust> pendingAdjust = Optional.empty();

    private List<SagaEvent> unstored = List.of();

    Saga(Participant participant, String id, List<SagaEvent> log) {
        this.participant = participant;
        this.id = id;
        this.log = log;
        this.state = replay(log);
        inbox.add(journalRead(false));
        participant.node.later(1 + participant.world.randomInt(20), this::pump);
    }

    static SagaState replay(List<SagaEvent> log) {
        SagaState stored = SagaState.EMPTY;
        for (SagaEvent event : log) {
            stored = stored.apply(event);
        }
        return stored;
    }

    private SagaInput journalRead(boolean again) {
        return new SagaInput.JournalRead(
                again,
                state.isOf(participant.node.boot()),
                Optional.empty(),
                pendingAdjust.map(SagaRequest.Adjust::plan));
    }

    /** Simulates a failed journal write. Running commands continue while the journal is read again. */
    private void journalFails(List<SagaEvent> events) {
        participant.world.log(participant.name + " " + id + " cannot store: "
                + events.stream().map(Saga::brief).toList());
        if (participant.world.chance(0.3)) {
            log.addAll(events);
        }
        unstored = List.of();
        state = replay(log);
        participant.node.later(200 + participant.world.randomInt(2_000), () -> {
            storing = false;
            inbox.addFirst(journalRead(true));
            pump();
        });
    }

    SagaState state() {
        return state;
    }

    void killed() {
        if (storing && participant.world.chance(0.5)) {
            log.addAll(unstored);
        }
    }

    void open(SagaRequest.Open o, String boot, Instant at) {
        if (state.opened().isEmpty()) {
            openUntil = o.openUntil();
        }
        take(new SagaInput.Open(new SagaEvent.Opened(
                1,
                id,
                o.kind(),
                participant.world.rules.plan(o.plan()),
                o.claim(),
                boot,
                o.by().user(),
                o.by().reason(),
                o.dossier(),
                at)));
    }

    void mayOpen(long until) {
        openUntil = OptionalLong.of(until);
    }

    void take(SagaInput input) {
        inbox.add(input);
        if (!(inbox.peekFirst() instanceof SagaInput.JournalRead)) {
            pump();
        }
    }

    /** Whether this saga starts the group, and has yet to install the lease filter on which its interface depends. */
    boolean awaitsLeaseFilter() {
        return state.opened().isPresent()
                && state.ended().isEmpty()
                && state.plan().steps().stream()
                        .anyMatch(step -> step.resource() instanceof Resource.IsolationLease
                                && state.mark(step) != SagaState.Mark.DONE);
    }

    boolean isAdjusting() {
        return state.adjusting().isPresent();
    }

    void adjust(SagaRequest.Adjust order) {
        if (repairing || pendingAdjust.isPresent() || state.adjusting().isPresent()) {
            participant.node.later(20, () -> adjust(order));
            return;
        }
        pendingAdjust = Optional.of(order);
        Plan plan = order.plan();
        participant.node.later(5 + participant.world.randomInt(40), () -> {
            Map<String, Facts> before = new HashMap<>();
            for (Step step : plan.steps()) {
                if (state.plan().step(step.id()).isEmpty()) {
                    before.put(step.id(), participant.host.inspect(step));
                }
            }
            take(new SagaInput.AdjustPrepared(plan, Map.copyOf(before), ""));
        });
    }

    /** Applies the new and changed steps, and passes the first error or an empty string to {@code then}. */
    private void apply(Plan from, Plan to, Host.Done then) {
        InterfaceRestart restart = InterfaceRestart.between(from, to);
        Deque<Step> apply = new ArrayDeque<>(restart.apply());
        if (restart.close().isEmpty()) {
            changeNext(apply, false, then);
            return;
        }
        changeNext(new ArrayDeque<>(restart.close()), true, error -> {
            if (error.isEmpty()) {
                changeNext(apply, false, then);
            } else {
                then.error(error);
            }
        });
    }

    private void changeNext(Deque<Step> steps, boolean remove, Host.Done then) {
        Step next = steps.poll();
        if (next == null) {
            participant.node.later(1, () -> then.error(""));
            return;
        }
        participant.host.adjust(id, next, remove, error -> {
            if (error.isEmpty()) {
                changeNext(steps, remove, then);
            } else {
                then.error(error);
            }
        });
    }

    private void adjusted(Plan from, Plan to) {
        Host.Done over = error -> {
            if (error.isEmpty()) {
                take(new SagaInput.AdjustOver(AdjustResult.APPLIED));
            } else {
                adjustedBack(to, from, error);
            }
        };
        apply(from, to, error -> {
            if (error.isEmpty()) {
                changeNext(new ArrayDeque<>(Adjustment.between(from, to).revert()), true, over);
            } else {
                over.error(error);
            }
        });
    }

    /**
     * Rolls back a failed change and reports any added resource that cannot be removed. The simulated operator then
     * removes that resource.
     */
    private void adjustedBack(Plan from, Plan to, String why) {
        List<Step> added = Adjustment.between(from, to).revert();
        apply(
                from,
                to,
                notRestored -> changeNext(new ArrayDeque<>(added), true, notRemoved -> {
                    if (!notRemoved.isEmpty()) {
                        added.forEach(participant.host::remove);
                    }
                    take(new SagaInput.AdjustOver(AdjustResult.afterRollback(why, notRestored + notRemoved)));
                }));
    }

    /**
     * Simulates the agent's periodic probe, which here covers only the failover interface and the units that it waits
     * for. Repairs them and reports the saga's state.
     */
    void probe() {
        if (repairing
                || state.ended().isEmpty()
                || state.back()
                || state.adjusting().isPresent()
                || pendingAdjust.isPresent()) {
            return;
        }
        List<Step> missing = state.plan().steps().stream()
                .filter(step -> step.resource() instanceof Resource.OpenInterface && !participant.host.holds(step))
                .toList();
        if (!missing.isEmpty() && !released) {
            repairing = true;
            List<Step> broken = state.plan().steps().stream()
                    .filter(step -> missing.contains(step) || participant.host.units.isStopped(step.resource()))
                    .toList();
            repair(new ArrayDeque<>(RepairRules.inRepairOrder(broken, state.plan())));
        }
        participant.served(id, state);
    }

    /** Repairs a file system as the agent does. */
    void remount(SagaRequest.Repair request, Host.Done then) {
        if (repairing || state.ended().isEmpty() || state.back() || pendingAdjust.isPresent()) {
            participant.node.later(1, () -> then.error("busy"));
            return;
        }
        RepairRules.Sequence sequence = RepairRules.repair(request.fault(), request.attempt(), state.plan());
        repairing = true;
        remountNext(new ArrayDeque<>(sequence.stop()), new ArrayDeque<>(sequence.start()), error -> {
            repairing = false;
            then.error(error);
        });
    }

    private void remountNext(Deque<Step> stop, Deque<Step> start, Host.Done then) {
        Host.Done next = error -> {
            if (error.isEmpty()) {
                remountNext(stop, start, then);
            } else {
                then.error(error);
            }
        };
        if (released || state.back()) {
            then.error("released");
        } else if (!stop.isEmpty()) {
            Step step = stop.remove();
            participant.host.stop(id, step, error -> {
                if (error.isEmpty() && step.resource() instanceof Resource.MountedVolume) {
                    participant.faults.onUnmounted();
                }
                next.error(error);
            });
        } else if (!start.isEmpty()) {
            participant.host.repair(id, start.remove(), () -> released || state.back(), next);
        } else {
            then.error("");
        }
    }

    private void repair(Deque<Step> steps) {
        Step next = steps.poll();
        if (next == null || released || state.back()) {
            repairing = false;
            return;
        }
        participant.host.repair(
                id,
                next,
                () -> released || state.back(),
                error -> repair(error.isEmpty() ? steps : new ArrayDeque<>()));
    }

    void pump() {
        while (participant.node.answers() && !storing && !inbox.isEmpty()) {
            SagaInput input = inbox.poll();
            boolean changing = state.adjusting().isPresent();
            if (changing && (input instanceof SagaInput.Release || input instanceof SagaInput.Undo)) {
                afterAdjusting.add(input);
            }
            if (changing && input instanceof SagaInput.Undo) {
                continue;
            }
            if (input instanceof SagaInput.AdjustOver) {
                inbox.addAll(afterAdjusting);
                afterAdjusting.clear();
            }
            released |= input instanceof SagaInput.Release;
            boolean superseded = released || !state.isOf(participant.node.boot());
            SagaDecision decision =
                    participant.world.rules.saga(state, input, mayOpen(), superseded, participant.node.wall());
            if (decision.events().isEmpty()) {
                decision.effects().forEach(this::runEffect);
            } else {
                store(decision);
            }
        }
    }

    private boolean mayOpen() {
        return participant.world.rules.mayOpen(openUntil, participant.node.nanos());
    }

    private void store(SagaDecision decision) {
        storing = true;
        unstored = decision.events();
        boolean first = participant.world.rules.storesFirst();
        if (!first) {
            state = decision.state();
            decision.effects().forEach(this::runEffect);
        }
        participant.node.later(1 + participant.world.randomInt(participant.world.chance(0.02) ? 500 : 6), () -> {
            if (!participant.node.stores()) {
                journalFails(decision.events());
                return;
            }
            storing = false;
            log.addAll(decision.events());
            state = decision.state();
            for (SagaEvent event : decision.events()) {
                if (event instanceof SagaEvent.Opened
                        || event instanceof SagaEvent.TurnedBack
                        || event instanceof SagaEvent.StepFailed
                        || event instanceof SagaEvent.InverseFailed
                        || event instanceof SagaEvent.AdjustIntended
                        || event instanceof SagaEvent.AdjustEnded
                        || event instanceof SagaEvent.Permitted
                        || event instanceof SagaEvent.HandOverEnded
                        || event instanceof SagaEvent.UndoGivenUp
                        || event instanceof SagaEvent.Ended) {
                    participant.world.log(participant.name + " " + id + ": " + brief(event));
                }
            }
            if (first) {
                decision.effects().forEach(this::runEffect);
            }
            pump();
        });
    }

    private static String brief(SagaEvent event) {
        return event instanceof SagaEvent.Opened o
                ? o.kind() + " under " + o.claim().tag()
                : event.getClass().getSimpleName()
                        + (event instanceof SagaEvent.TurnedBack b ? ": " + b.why() : "")
                        + (event instanceof SagaEvent.StepFailed f ? " " + f.step() + ": " + f.why() : "")
                        + (event instanceof SagaEvent.InverseFailed f ? " " + f.step() + ": " + f.why() : "")
                        + (event instanceof SagaEvent.Ended e ? " " + e.outcome() : "")
                        + (event instanceof SagaEvent.AdjustEnded a && !a.done() ? ": " + a.why() : "")
                        + (event instanceof SagaEvent.HandOverEnded h ? " opened=" + h.opened() : "");
    }

    private void runEffect(SagaEffect effect) {
        switch (effect) {
            case SagaEffect.TakeCheckpoint _ ->
                participant.node.later(5 + participant.world.randomInt(40), () -> {
                    Map<String, Facts> before = new HashMap<>();
                    for (Step step : state.plan().steps()) {
                        if (!step.resource().isProof()) {
                            before.put(step.id(), participant.host.inspect(step));
                        }
                    }
                    take(new SagaInput.CheckpointTaken(Map.copyOf(before), ""));
                });
            case SagaEffect.Apply a -> participant.host.apply(this, id, a.step(), false);
            case SagaEffect.Settle a -> participant.host.apply(this, id, a.step(), true);
            case SagaEffect.Revert a ->
                participant.node.later(
                        300L * a.failures(),
                        () -> participant.host.revert(this, id, a.step(), state.goesBackTo(a.step())));
            case SagaEffect.Check a ->
                participant.node.later(
                        5 + participant.world.randomInt(60),
                        () -> take(new SagaInput.Checked(a.done().stream()
                                // The check can also fail because a busy host times out or a server has exited.
                                .filter(step -> !participant.host.holds(step) || participant.world.mishap(0.01))
                                .map(step -> step.resource().title())
                                .findFirst()
                                .orElse(""))));
            case SagaEffect.Adjust _ ->
                adjusted(state.plan(), state.adjusting().orElseThrow().plan());
            case SagaEffect.AdjustBack a ->
                adjustedBack(state.adjusting().orElseThrow().plan(), state.plan(), a.why());
            case SagaEffect.TellAdjusted a -> {
                pendingAdjust.ifPresent(order -> participant.take(new Input.SagaAdjusted(id, order.id(), a.result())));
                pendingAdjust = Optional.empty();
            }
            case SagaEffect.TellReleased _ -> participant.take(new Input.SagaWantsHandOver(id, state));
            case SagaEffect.TellPermitStored a -> participant.take(new Input.PermitStored(a.permit()));
            case SagaEffect.TellEnded _ -> {
                participant.host.ended(id, state);
                participant.take(new Input.SagaEnded(id, state));
            }
            case SagaEffect.TellNeverOpened _ -> participant.take(new Input.SagaNeverOpened(id));
            case SagaEffect.TellMoved _ -> {}
        }
    }

    /** I1: checks against the clock, independently of the rules, that the permit has not expired. */
    void checkPermit(Step step) {
        boolean ranOut = openUntil.isPresent() && participant.node.nanos() - openUntil.getAsLong() >= 0;
        if (step.phase() == sfo.protocol.plan.Phase.OPEN && ranOut && state.needsPermit()) {
            throw new World.Violation("I1", participant.name + " opens under a permit that has run out");
        }
    }

    /** Why the interface must not open now, or an empty string. Called just before it opens. */
    String refusalToOpen(Step step) {
        if (step.phase() != sfo.protocol.plan.Phase.OPEN) {
            return "";
        }
        boolean permitted = state.needsPermit();
        return released ? "another appliance holds the group" : permitted && !mayOpen() ? "the permit expired" : "";
    }
}
