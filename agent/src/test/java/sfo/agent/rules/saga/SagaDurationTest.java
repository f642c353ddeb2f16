package sfo.agent.rules.saga;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.Sample.NOON;
import static sfo.agent.rules.saga.SagaRulesTest.checkpointed;
import static sfo.agent.rules.saga.SagaRulesTest.opened;
import static sfo.agent.rules.saga.SagaRulesTest.step;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.json.Json;

/** An undo continues the failover's saga. The time between them must not count towards either duration. */
class SagaDurationTest {
    private static final Instant NEXT_DAY = NOON.plus(Duration.ofDays(1));
    private static final SagaState RUNNING = checkpointed(opened(SagaEvent.Kind.FAILOVER, step("one")));
    private static final SagaState DONE = ended(RUNNING, Outcome.DONE, NOON.plusSeconds(2));
    private static final SagaState UNDO_REQUESTED =
            DONE.apply(new SagaEvent.UndoRequested(DONE.ordinal() + 1, "a", "root", "", NEXT_DAY));

    private static SagaState ended(SagaState state, Outcome outcome, Instant at) {
        return state.apply(new SagaEvent.Ended(state.ordinal() + 1, outcome, List.of(), at));
    }

    private static SagaState turnedBack(SagaState state) {
        return state.apply(new SagaEvent.TurnedBack(state.ordinal() + 1, "a reason", NOON));
    }

    private static Optional<Duration> duration(SagaState state) {
        return SagaViews.view(state).duration();
    }

    @Test
    void aFailoverLastsUntilItServesOrIsRolledBack() {
        assertThat(duration(RUNNING)).isEmpty();
        assertThat(duration(DONE)).contains(Duration.ofSeconds(2));
        assertThat(duration(ended(turnedBack(RUNNING), Outcome.UNDONE, NOON.plusSeconds(5))))
                .contains(Duration.ofSeconds(5));
        assertThat(Json.text(SagaViews.view(DONE))).doesNotContain("handOverStarted", "reopened", "duration");
    }

    @Test
    void anUndoIsMeasuredFromItsOwnStart() {
        assertThat(duration(UNDO_REQUESTED)).isEmpty();
        assertThat(duration(ended(turnedBack(UNDO_REQUESTED), Outcome.UNDONE, NEXT_DAY.plusSeconds(3))))
                .contains(Duration.ofSeconds(3));
    }

    @Test
    void anUndoThatWasGivenUpLeavesNoDuration() {
        SagaState back = turnedBack(UNDO_REQUESTED);
        SagaState givenUp = back.apply(new SagaEvent.UndoGivenUp(back.ordinal() + 1, "the mount is busy", NEXT_DAY));
        assertThat(duration(ended(givenUp, Outcome.DONE, NEXT_DAY.plusSeconds(3))))
                .isEmpty();
    }
}
