package sfo.agent.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;
import sfo.testing.Make;

/** Which steps are reported to the operator of a failover and of its undo. */
class PendingRequestsTest {
    private static final Instant AT = Instant.EPOCH;
    private static final SagaState FAILED_OVER = SagaState.EMPTY
            .apply(new SagaEvent.Opened(
                    1,
                    "saga",
                    SagaEvent.Kind.FAILOVER,
                    new Plan("g1", "b", "a", List.of(step("one"), step("two"))),
                    new Claim(2, "b", "ff"),
                    "boot",
                    "root",
                    "",
                    Optional.empty(),
                    AT))
            .apply(new SagaEvent.StepDone(2, "one", 5, AT))
            .apply(new SagaEvent.StepFailed(3, "two", "not essential", 5, AT));

    private final PendingRequests operators = new PendingRequests();
    private final List<String> shown = new ArrayList<>();
    private final String request =
            operators.asks(new CompletableFuture<>(), news -> shown.add(news.state() + ": " + news.title()));

    private static Step step(String id) {
        return new Step(id, Phase.NETWORK, new Resource.IsolationLease("g1", id), List.of(), 1000, false);
    }

    @Test
    void aFailoverShowsEachResultOnce() {
        operators.moved(request, "saga", FAILED_OVER);
        operators.moved(request, "saga", FAILED_OVER);
        assertThat(shown).containsExactly("done: Enforce lease on one", "failed: Enforce lease on two");
    }

    @Test
    void anUndoShowsOnlyItsOwnSteps() {
        SagaState undoing = FAILED_OVER
                .apply(Make.undoRequested(4, "a", "root", "", AT))
                .apply(new SagaEvent.TurnedBack(5, "undo", AT))
                .apply(new SagaEvent.InverseIntended(6, "two", AT));
        operators.moved(request, "saga", undoing);
        operators.moved(
                request,
                "saga",
                undoing.apply(new SagaEvent.StepUndone(7, "two", 5, AT, List.of()))
                        .apply(new SagaEvent.InverseFailed(8, "one", "busy", 1, AT, List.of())));
        assertThat(shown)
                .containsExactly(
                        "undoing: Remove lease on two", "failed: Remove lease on one", "undone: Remove lease on two");
    }
}
