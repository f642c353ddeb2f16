package sfo.agent.rules.saga;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.Sample.claim;
import static sfo.agent.rules.Sample.nfs;
import static sfo.agent.rules.Sample.slot;
import static sfo.agent.rules.Sample.smb;
import static sfo.agent.rules.Sample.volume;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Step;

class ShutdownRulesTest {
    private static final GroupDefinition GROUP = Sample.with(
            List.of(slot("fo0", "10.77.0.100/24")), List.of(volume("tank")), List.of(smb("docs", 1), nfs("home", 2)));
    private static final Plan PLAN = Planner.plan(new Planner.Input(
            GROUP, "b", "a", claim(2, "b"), Map.of("tank", "/sfo/tank"), List.of(), List.of(), Optional.empty()));

    @Test
    void theAddressClosesFirstAndTheVolumeStaysPrimary() {
        SagaState state = done(PLAN.steps());

        assertThat(ShutdownRules.stops(state))
                .extracting(stop -> stop.step().id())
                .containsExactly("open.fo0", "wire.fo0", "servers.nfs", "servers.smb", "storage.mount.tank");
        assertThat(ShutdownRules.stops(state).get(4).to().get("served")).isEqualTo("yes");
        assertThat(ShutdownRules.primaries(state))
                .extracting(primary -> primary.volume().name())
                .containsExactly("tank");
    }

    @Test
    void stepsThatNeverRanAreLeftAlone() {
        assertThat(ShutdownRules.stops(SagaState.EMPTY)).isEmpty();
        assertThat(ShutdownRules.primaries(done(List.of()))).isEmpty();
        assertThat(ShutdownRules.stops(done(PLAN.steps().subList(0, 2))))
                .extracting(stop -> stop.step().id())
                .containsExactly("storage.mount.tank");
    }

    @Test
    void clientsAreDrainedOnlyBeforeTheAddressClosesInAPlannedHandover() {
        SagaState serving = done(PLAN.steps());
        SagaState moving = serving.apply(
                new SagaEvent.UndoRequested(serving.ordinal() + 1, "a", "root", "", Instant.EPOCH, true, true));
        Function<Boolean, SagaRequest> forced = failing -> new SagaInput.Undo("a", "root", "", true, true, failing);

        assertThat(drained(moving, forced.apply(false))).containsExactly("open.fo0");
        assertThat(drained(moving, forced.apply(true))).isEmpty();
        assertThat(drained(moving, new SagaInput.Release("a is active"))).isEmpty();
        assertThat(drained(serving, forced.apply(false))).isEmpty();
    }

    private static Stream<String> drained(SagaState state, SagaRequest request) {
        return PLAN.steps().stream()
                .filter(step -> SagaRules.drainsBefore(state, step, request))
                .map(Step::id);
    }

    private static SagaState done(List<Step> steps) {
        SagaState state = SagaState.EMPTY.apply(new SagaEvent.Opened(
                1,
                "saga",
                SagaEvent.Kind.FAILOVER,
                PLAN,
                claim(2, "b"),
                "boot",
                "root",
                "",
                Optional.empty(),
                Instant.EPOCH));
        for (Step step : steps) {
            state = state.apply(new SagaEvent.StepDone(state.ordinal() + 1, step.id(), 0, Instant.EPOCH));
        }
        return state;
    }
}
