package sfo.agent.failover;

import akka.serialization.Serialization;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaRules;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Step;

/**
 * Triggers class loading and JIT compilation of the saga code before a saga begins, because a standby has usually never
 * run that code.
 */
final class WarmUp {
    private WarmUp() {}

    static void start(StepRunner runner, Serialization serialization, SagaRequest.Prepare prepare) {
        CompletableFuture.delayedExecutor(prepare.afterMillis(), TimeUnit.MILLISECONDS)
                .execute(() -> {
                    runner.blocking(() -> events(prepare.plan()).stream()
                            .map(serialization::serialize)
                            .toList());
                    // The rules are pure. Running them once links their switches, which takes a millisecond each.
                    runner.blocking(() -> SagaRules.on(
                            SagaState.EMPTY, new SagaInput.Open(opened(prepare.plan())), false, false, Instant.now()));
                    prepare.plan().steps().stream().map(Step::resource).forEach(runner::warmUp);
                });
    }

    private static List<SagaEvent> events(Plan plan) {
        Instant now = Instant.now();
        return List.of(
                opened(plan),
                new SagaEvent.Checkpointed(2, Map.of("", Facts.NOTHING), now),
                new SagaEvent.StepDone(3, "", 0, now));
    }

    private static SagaEvent.Opened opened(Plan plan) {
        return new SagaEvent.Opened(
                1, "", SagaEvent.Kind.FAILOVER, plan, Claim.NONE, "", "", "", Optional.empty(), Instant.now());
    }
}
