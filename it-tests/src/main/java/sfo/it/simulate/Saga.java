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

/** A saga as its actor carries it out: stored first, then done; it dies with its agent and is read again. */
final class Saga {
    private final Part part;
    private final String id;
    private final List<SagaEvent> log;
    private final Deque<SagaInput> inbox = new ArrayDeque<>();
    private SagaState state = SagaState.EMPTY;
    private OptionalLong openUntil = OptionalLong.of(Long.MIN_VALUE / 2);
    private boolean released;
    private boolean storing;
    private boolean looking;
    private final List<SagaInput> afterAdjusting = new ArrayList<>();
    private Optional<SagaRequest.Adjust> asked = Optional.empty();

    private List<SagaEvent> unstored = List.of();

    Saga(Part part, String id, List<SagaEvent> log) {
        this.part = part;
        this.id = id;
        this.log = log;
        this.state = replay();
        inbox.add(journalRead(false));
        part.node.later(1 + part.world.dice(20), this::pump);
    }

    private SagaState replay() {
        SagaState stored = SagaState.EMPTY;
        for (SagaEvent event : log) {
            stored = stored.apply(event);
        }
        return stored;
    }

    private SagaInput journalRead(boolean again) {
        return new SagaInput.JournalRead(
                again, state.isOf(part.node.boot()), Optional.empty(), asked.map(SagaRequest.Adjust::plan));
    }

    /** As a member's; what is on its way to the host goes on meanwhile. */
    private void journalFails(List<SagaEvent> events) {
        part.world.tell(part.name + " " + id + " cannot store: "
                + events.stream().map(Saga::brief).toList());
        if (part.world.chance(0.3)) {
            log.addAll(events);
        }
        unstored = List.of();
        state = replay();
        part.node.later(200 + part.world.dice(2_000), () -> {
            storing = false;
            inbox.addFirst(journalRead(true));
            pump();
        });
    }

    SagaState state() {
        return state;
    }

    void killed() {
        if (storing && part.world.chance(0.5)) {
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
                part.world.core.plan(o.plan()),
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

    boolean isAdjusting() {
        return state.adjusting().isPresent();
    }

    void adjust(SagaRequest.Adjust order) {
        if (looking || asked.isPresent() || state.adjusting().isPresent()) {
            part.node.later(20, () -> adjust(order));
            return;
        }
        asked = Optional.of(order);
        Plan plan = order.plan();
        part.node.later(5 + part.world.dice(40), () -> {
            Map<String, Facts> before = new HashMap<>();
            for (Step step : plan.steps()) {
                if (state.plan().step(step.id()).isEmpty()) {
                    before.put(step.id(), part.hands.inspect(step));
                }
            }
            take(new SagaInput.AdjustPrepared(plan, Map.copyOf(before), ""));
        });
    }

    /** Applies the steps that are new or changed; {@code then} is told the first error, or nothing. */
    private void apply(Plan from, Plan to, Hands.Done then) {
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

    private void changeNext(Deque<Step> steps, boolean away, Hands.Done then) {
        Step next = steps.poll();
        if (next == null) {
            part.node.later(1, () -> then.error(""));
            return;
        }
        part.hands.adjust(id, next, away, error -> {
            if (error.isEmpty()) {
                changeNext(steps, away, then);
            } else {
                then.error(error);
            }
        });
    }

    private void adjusted(Plan from, Plan to) {
        Hands.Done over = error -> {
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

    /** What the rollback cannot remove is reported, and the simulated operator removes it. */
    private void adjustedBack(Plan from, Plan to, String why) {
        List<Step> added = Adjustment.between(from, to).revert();
        apply(
                from,
                to,
                notRestored -> changeNext(new ArrayDeque<>(added), true, notRemoved -> {
                    if (!notRemoved.isEmpty()) {
                        added.forEach(part.hands::remove);
                    }
                    take(new SagaInput.AdjustOver(AdjustResult.afterRollback(why, notRestored + notRemoved)));
                }));
    }

    /** As the agent's periodic probe, for the interface only: repairs it, and then reports the state. */
    void look() {
        if (looking
                || state.ended().isEmpty()
                || state.back()
                || state.adjusting().isPresent()
                || asked.isPresent()) {
            return;
        }
        List<Step> missing = state.plan().steps().stream()
                .filter(step -> step.resource() instanceof Resource.OpenInterface && !part.hands.holds(step))
                .toList();
        if (!missing.isEmpty() && !released) {
            looking = true;
            repair(new ArrayDeque<>(RepairRules.inRepairOrder(missing, state.plan())));
        }
        part.served(id, state);
    }

    /** Repairs a file system as the agent does. */
    void remount(SagaRequest.Repair request, Hands.Done then) {
        if (looking || state.ended().isEmpty() || state.back() || asked.isPresent()) {
            part.node.later(1, () -> then.error("busy"));
            return;
        }
        RepairRules.Sequence sequence = RepairRules.repair(request.fault(), request.attempt(), state.plan());
        looking = true;
        remountNext(new ArrayDeque<>(sequence.stop()), new ArrayDeque<>(sequence.start()), error -> {
            looking = false;
            then.error(error);
        });
    }

    private void remountNext(Deque<Step> stop, Deque<Step> start, Hands.Done then) {
        Hands.Done next = error -> {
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
            part.hands.stop(id, step, error -> {
                if (error.isEmpty() && step.resource() instanceof Resource.MountedVolume) {
                    part.ailments.onUnmounted();
                }
                next.error(error);
            });
        } else if (!start.isEmpty()) {
            part.hands.repair(id, start.remove(), () -> released || state.back(), next);
        } else {
            then.error("");
        }
    }

    private void repair(Deque<Step> steps) {
        Step next = steps.poll();
        if (next == null || released || state.back()) {
            looking = false;
            return;
        }
        part.hands.repair(
                id,
                next,
                () -> released || state.back(),
                error -> repair(error.isEmpty() ? steps : new ArrayDeque<>()));
    }

    void pump() {
        while (part.node.answers() && !storing && !inbox.isEmpty()) {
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
            boolean anothers = released || !state.isOf(part.node.boot());
            SagaDecision decision = part.world.core.saga(state, input, mayOpen(), anothers, part.node.wall());
            if (decision.events().isEmpty()) {
                decision.effects().forEach(this::carryOut);
            } else {
                store(decision);
            }
        }
    }

    private boolean mayOpen() {
        return part.world.core.mayOpen(openUntil, part.node.nanos());
    }

    private void store(SagaDecision decision) {
        storing = true;
        unstored = decision.events();
        boolean first = part.world.core.storesFirst();
        if (!first) {
            state = decision.state();
            decision.effects().forEach(this::carryOut);
        }
        part.node.later(1 + part.world.dice(part.world.chance(0.02) ? 500 : 6), () -> {
            if (!part.node.stores()) {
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
                    part.world.tell(part.name + " " + id + ": " + brief(event));
                }
            }
            if (first) {
                decision.effects().forEach(this::carryOut);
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

    private void carryOut(SagaEffect act) {
        if (act instanceof SagaEffect.TakeCheckpoint) {
            part.node.later(5 + part.world.dice(40), () -> {
                Map<String, Facts> before = new HashMap<>();
                for (Step step : state.plan().steps()) {
                    if (!step.resource().isProof()) {
                        before.put(step.id(), part.hands.inspect(step));
                    }
                }
                take(new SagaInput.CheckpointTaken(Map.copyOf(before), ""));
            });
        } else if (act instanceof SagaEffect.Apply a) {
            part.hands.apply(this, id, a.step(), false);
        } else if (act instanceof SagaEffect.Settle a) {
            part.hands.apply(this, id, a.step(), true);
        } else if (act instanceof SagaEffect.Revert a) {
            part.node.later(
                    300L * a.failures(), () -> part.hands.revert(this, id, a.step(), state.goesBackTo(a.step())));
        } else if (act instanceof SagaEffect.Check a) {
            part.node.later(
                    5 + part.world.dice(60),
                    () -> take(new SagaInput.Checked(a.done().stream()
                            // a busy host is too slow to look, and a server may have ended
                            .filter(step -> !part.hands.holds(step) || part.world.mishap(0.01))
                            .map(step -> step.resource().title())
                            .findFirst()
                            .orElse(""))));
        } else if (act instanceof SagaEffect.Adjust) {
            adjusted(state.plan(), state.adjusting().orElseThrow().plan());
        } else if (act instanceof SagaEffect.AdjustBack a) {
            adjustedBack(state.adjusting().orElseThrow().plan(), state.plan(), a.why());
        } else if (act instanceof SagaEffect.TellAdjusted a) {
            asked.ifPresent(order -> part.take(new Input.SagaAdjusted(id, order.id(), a.result())));
            asked = Optional.empty();
        } else if (act instanceof SagaEffect.TellReleased) {
            part.take(new Input.SagaWantsHandOver(id, state));
        } else if (act instanceof SagaEffect.TellPermitStored a) {
            part.take(new Input.PermitStored(a.permit()));
        } else if (act instanceof SagaEffect.TellEnded) {
            part.hands.ended(id, state);
            part.take(new Input.SagaEnded(id, state));
        } else if (act instanceof SagaEffect.TellNeverOpened) {
            part.take(new Input.SagaNeverOpened(id));
        }
    }

    /** I1: whatever the rules said, the clock says that it may not open any more. */
    void checkPermit(Step step) {
        boolean ranOut = openUntil.isPresent() && part.node.nanos() - openUntil.getAsLong() >= 0;
        if (step.phase() == sfo.protocol.plan.Phase.OPEN && ranOut && state.needsPermit()) {
            throw new World.Violation("I1", part.name + " opens under a permit that has run out");
        }
    }

    /** Why the interface must not open now; asked right before it does. */
    String unless(Step step) {
        if (step.phase() != sfo.protocol.plan.Phase.OPEN) {
            return "";
        }
        boolean permitted = state.needsPermit();
        return released ? "another appliance holds the group" : permitted && !mayOpen() ? "the permit expired" : "";
    }
}
