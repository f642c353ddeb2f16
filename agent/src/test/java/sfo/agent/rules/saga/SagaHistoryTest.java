package sfo.agent.rules.saga;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static sfo.agent.rules.Sample.NOON;
import static sfo.agent.rules.saga.SagaRulesTest.checkpointed;
import static sfo.agent.rules.saga.SagaRulesTest.opened;
import static sfo.agent.rules.saga.SagaRulesTest.step;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.history.HistoryRules;
import sfo.protocol.control.Views.SagaView;
import sfo.protocol.control.Views.StepView;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.Claim;

/** A failover to b that takes 2 s, and what can happen to its saga on the next day. */
class SagaHistoryTest {
    private static final Instant NEXT_DAY = NOON.plus(Duration.ofDays(1));
    private static final Claim OFFERED = Sample.claim(9, "a");

    private SagaState state = checkpointed(opened(SagaEvent.Kind.FAILOVER, step("one")));

    private void then(LongFunction<SagaEvent> event) {
        state = state.apply(event.apply(state.ordinal() + 1));
    }

    private void end(Outcome outcome, Instant at) {
        then(n -> new SagaEvent.Ended(n, outcome, List.of(), at));
    }

    private List<SagaView> rows() {
        return state.history().rows(state);
    }

    private SagaView serve() {
        then(n -> new SagaEvent.StepDone(n, "one", 5, NOON));
        end(Outcome.DONE, NOON.plusSeconds(2));
        return rows().getFirst();
    }

    private void beginMove() {
        then(n -> new SagaEvent.UndoRequested(n, "a", "eve", "new kernel", NEXT_DAY, true, false));
        then(n -> new SagaEvent.TurnedBack(n, "move", NEXT_DAY));
    }

    private void handOver(boolean opened, String why) {
        then(n -> new SagaEvent.StepUndone(n, "one", 7, NEXT_DAY, List.of()));
        then(n -> new SagaEvent.Permitted(n, OFFERED, List.of(), 1000, NEXT_DAY));
        then(n -> new SagaEvent.HandOverEnded(n, opened, why, NEXT_DAY));
        end(Outcome.UNDONE, NEXT_DAY.plusSeconds(3));
    }

    @Test
    void aPowerCutLeavesTheFailoverAsItEnded() {
        SagaView failover = serve();
        then(n -> new SagaEvent.TurnedBack(n, "this appliance rebooted", NEXT_DAY));
        end(Outcome.UNDONE, NEXT_DAY.plusSeconds(1));

        assertThat(rows())
                .startsWith(failover)
                .extracting(SagaView::kind, SagaView::state, SagaView::duration)
                .containsExactly(
                        tuple("failover", "DONE", Optional.of(Duration.ofSeconds(2))),
                        tuple("stop", "DONE", Optional.of(Duration.ofSeconds(1))));
        assertThat(rows()).extracting(SagaView::id).doesNotHaveDuplicates();
    }

    @Test
    void aMoveHasItsOwnOperatorTimeAndOutcome() {
        SagaView failover = serve();
        beginMove();
        assertThat(rows().getLast().ended()).isEmpty();
        handOver(true, "");

        assertThat(rows()).hasSize(2).startsWith(failover);
        assertThat(rows().getLast())
                .extracting(
                        SagaView::kind,
                        SagaView::state,
                        SagaView::operator,
                        SagaView::reason,
                        SagaView::started,
                        SagaView::moved)
                .containsExactly("move", "DONE", "eve", "new kernel (to a)", NEXT_DAY, true);
        assertThat(HistoryRules.estimate(rows().reversed(), failover.group(), true))
                .contains(Duration.ofSeconds(3));
        assertThat(HistoryRules.estimate(rows().reversed(), failover.group(), false))
                .contains(Duration.ofSeconds(2));
    }

    @Test
    void aMoveThatTheReceiverCouldNotFinishIsRolledBack() {
        serve();
        beginMove();
        handOver(false, "smbd ended");

        assertThat(rows().getLast())
                .extracting(SagaView::state, SagaView::reason, SagaView::moved)
                .containsExactly("UNDONE", "new kernel (to a); rolled back: smbd ended", false);
    }

    @Test
    void aMoveThatWasGivenUpIsRolledBackAndTheNextOneIsAnotherRow() {
        serve();
        beginMove();
        then(n -> new SagaEvent.UndoGivenUp(n, "the mount is busy", NEXT_DAY));
        end(Outcome.DONE, NEXT_DAY.plusSeconds(3));
        beginMove();
        handOver(true, "");

        assertThat(rows()).extracting(SagaView::state).containsExactly("DONE", "UNDONE", "DONE");
        assertThat(rows().get(1).reason()).endsWith("rolled back: the mount is busy");
    }

    @Test
    void aRollbackKeepsTheFailedStepVisible() {
        then(n -> new SagaEvent.StepFailed(n, "one", "smbd ended", 5, NOON));
        then(n -> new SagaEvent.TurnedBack(n, "one: smbd ended", NOON));
        then(n -> new SagaEvent.StepUndone(n, "one", 7, NOON, List.of()));
        end(Outcome.UNDONE, NOON.plusSeconds(5));

        assertThat(rows()).extracting(SagaView::state).containsExactly("UNDONE");
        assertThat(rows().getFirst().steps())
                .extracting(StepView::state, StepView::detail)
                .containsExactly(tuple("failed", "smbd ended"));
    }

    @Test
    void bothHalvesOfAMoveAreOneRow() {
        SagaView failover = serve();
        beginMove();
        handOver(true, "");
        SagaView received = new SagaView(
                        "files-9",
                        failover.group(),
                        "handover",
                        OFFERED,
                        "DONE",
                        "eve",
                        "",
                        NEXT_DAY,
                        Optional.of(NEXT_DAY),
                        failover.steps(),
                        Optional.empty(),
                        List.of())
                .with("a", failover.steps());

        assertThat(HistoryRules.joined(List.of(failover, received))).containsExactly(received, failover);
        List<SagaView> joined = HistoryRules.joined(List.of(failover, received, rows().getLast()));
        assertThat(joined).extracting(SagaView::kind).containsExactly("move", "failover");
        assertThat(joined.getFirst().steps()).extracting(StepView::id).containsExactly("one", "a/one");
    }
}
