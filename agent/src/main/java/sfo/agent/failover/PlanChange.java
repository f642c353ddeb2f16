package sfo.agent.failover;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.failover.StepRunner.Outcome;
import sfo.agent.rules.saga.AdjustResult;
import sfo.agent.rules.saga.Adjustment;
import sfo.agent.rules.saga.InterfaceRestart;
import sfo.agent.rules.saga.PlanVariants;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/** Changes a served group's resources step by step, and reverts the change if a step fails. */
final class PlanChange {
    private PlanChange() {}

    static CompletionStage<AdjustResult> run(
            StepRunner runner, String saga, SagaState state, SagaEvent.AdjustIntended intent) {
        Map<String, Facts> before = before(state, intent);
        return apply(runner, saga, state.plan(), intent.plan())
                .thenCompose(error -> error.isEmpty()
                        ? remove(runner, saga, state.plan(), intent.plan(), before)
                        : CompletableFuture.completedFuture(error))
                .thenCompose(error -> error.isEmpty()
                        ? CompletableFuture.completedFuture(AdjustResult.APPLIED)
                        : back(runner, saga, state, intent, error));
    }

    /**
     * Restores the previous plan after the error {@code why}. The newly added resources are removed even if that
     * restore fails. Otherwise nothing would stop them when the group is released.
     */
    static CompletionStage<AdjustResult> back(
            StepRunner runner, String saga, SagaState state, SagaEvent.AdjustIntended intent, String why) {
        // Accept a link with carrier even if the router does not answer. An unreachable router may have caused the
        // change to fail, and must not fail the rollback too.
        return apply(
                        runner,
                        saga,
                        intent.plan(),
                        PlanVariants.withFallback(state.plan(), Resource.RaisedInterface.Fallback.CARRIER))
                .thenCompose(notRestored -> remove(runner, saga, intent.plan(), state.plan(), before(state, intent))
                        .thenApply(notRemoved -> AdjustResult.afterRollback(
                                why,
                                Stream.of(notRestored, notRemoved)
                                        .filter(error -> !error.isEmpty())
                                        .collect(Collectors.joining("; ")))));
    }

    private static Map<String, Facts> before(SagaState state, SagaEvent.AdjustIntended intent) {
        Map<String, Facts> before = new HashMap<>(intent.before());
        before.putAll(state.before().orElse(Map.of()));
        return before;
    }

    private static CompletionStage<String> apply(StepRunner runner, String saga, Plan from, Plan to) {
        CompletionStage<String> sofar = CompletableFuture.completedFuture("");
        InterfaceRestart restart = InterfaceRestart.between(from, to);
        for (Step step : restart.close()) {
            sofar = then(sofar, step, () -> runner.revert(saga, step, Facts.NOTHING));
        }
        for (Step step : restart.apply()) {
            sofar = then(sofar, step, () -> runner.apply(saga, step));
        }
        return sofar;
    }

    private static CompletionStage<String> remove(
            StepRunner runner, String saga, Plan from, Plan to, Map<String, Facts> before) {
        CompletionStage<String> sofar = CompletableFuture.completedFuture("");
        for (Step step : Adjustment.between(from, to).revert()) {
            Facts facts = before.getOrDefault(step.id(), Facts.NOTHING);
            sofar = then(sofar, step, () -> runner.revert(saga, step, facts));
        }
        return sofar;
    }

    private static CompletionStage<String> then(
            CompletionStage<String> sofar, Step step, Supplier<CompletionStage<Outcome>> act) {
        return sofar.thenCompose(error -> error.isEmpty()
                ? act.get().thenApply(outcome -> outcome.errorOf(step))
                : CompletableFuture.completedFuture(error));
    }
}
