package sfo.agent.rules.saga;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import sfo.agent.rules.saga.SagaRules.Act;
import sfo.protocol.events.SagaEvent;

/** Collects the events and effects of one saga decision. */
final class SagaContext {
    private final boolean mayOpen;
    private final boolean released;
    private final Instant now;
    private final List<SagaEvent> events = new ArrayList<>();
    private final List<SagaEffect> acts = new ArrayList<>();
    private SagaState state;
    private boolean moved;

    SagaContext(SagaState state, boolean mayOpen, boolean released, Instant now) {
        this.state = state;
        this.mayOpen = mayOpen;
        this.released = released;
        this.now = now;
    }

    /** The state after this decision's events so far. */
    SagaState state() {
        return state;
    }

    Instant now() {
        return now;
    }

    /** @param event creates the event from its ordinal */
    void store(LongFunction<SagaEvent> event) {
        SagaEvent next = event.apply(state.ordinal() + 1);
        events.add(next);
        state = state.apply(next);
    }

    void act(SagaEffect act) {
        acts.add(act);
    }

    void turnBack(String why) {
        store(n -> new SagaEvent.TurnedBack(n, why, now));
    }

    /** Applies the rules repeatedly until they produce no further event. */
    void advance() {
        boolean more = true;
        while (more) {
            more = false;
            for (Act act : SagaRules.next(state, mayOpen, released)) {
                int before = events.size();
                decide(act);
                more |= events.size() > before;
            }
        }
        moved |= !events.isEmpty();
    }

    private void decide(Act act) {
        switch (act) {
            case Act.Checkpoint _ -> act(new SagaEffect.TakeCheckpoint());
            case Act.Do a -> {
                store(n -> new SagaEvent.StepIntended(n, a.step().id(), state.before(a.step()), now));
                act(new SagaEffect.Apply(a.step()));
            }
            case Act.Fail a -> store(n -> new SagaEvent.StepFailed(n, a.step().id(), a.why(), 0, now));
            case Act.Undo a -> {
                int failures = state.attempts().getOrDefault(a.step().id(), 0);
                store(n -> new SagaEvent.InverseIntended(n, a.step().id(), now));
                act(new SagaEffect.Revert(a.step(), failures));
            }
            case Act.TurnBack a -> turnBack(a.why());
            case Act.HandOver _ -> act(new SagaEffect.TellReleased());
            case Act.GiveUpUndo a -> store(n -> new SagaEvent.UndoGivenUp(n, a.why(), now));
            case Act.End a -> {
                store(n -> new SagaEvent.Ended(n, a.outcome(), a.openItems(), now));
                act(new SagaEffect.TellEnded());
            }
        }
    }

    SagaDecision end() {
        List<SagaEffect> all = new ArrayList<>();
        if (moved) {
            all.add(new SagaEffect.TellMoved());
        }
        all.addAll(acts);
        return new SagaDecision(List.copyOf(events), state, List.copyOf(all));
    }
}
