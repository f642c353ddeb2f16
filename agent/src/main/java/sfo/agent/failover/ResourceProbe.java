package sfo.agent.failover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import sfo.agent.failover.StepRunner.Outcome;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Step;

/** Inspects the resources of completed steps, and applies those steps again that need repair. */
final class ResourceProbe {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private ResourceProbe() {}

    /**
     * @param missing the steps whose resources are not in the desired state
     * @param broken a message for each problem
     */
    record Seen(List<Step> missing, List<String> broken) {}

    static CompletionStage<Seen> at(StepRunner runner, String saga, List<Step> steps) {
        List<CompletableFuture<String>> all = steps.stream()
                .map(step -> runner.stillHolds(saga, step)
                        .toCompletableFuture()
                        .orTimeout(LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                        .handle((holds, e) -> e != null
                                ? "probe failed: " + FailoverSaga.cause(e)
                                : holds ? "" : "is no longer in the expected state"))
                .toList();
        return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new)).thenApply(done -> {
            List<Step> missing = new ArrayList<>();
            List<String> broken = new ArrayList<>();
            for (int i = 0; i < steps.size(); i++) {
                String wrong = all.get(i).join();
                if (!wrong.isEmpty()) {
                    missing.add(steps.get(i));
                    broken.add(steps.get(i).resource().title() + ": " + wrong);
                }
            }
            return new Seen(List.copyOf(missing), List.copyOf(broken));
        });
    }

    /** Completes with the remaining problems. {@code unless} is as in {@link StepRunner#apply}. */
    static CompletionStage<List<String>> mend(
            StepRunner runner, String saga, List<Step> steps, Supplier<String> unless) {
        CompletionStage<List<String>> sofar = CompletableFuture.completedFuture(List.of());
        for (Step step : steps) {
            // An interface opens only if all earlier steps succeeded.
            sofar = sofar.thenCompose(wrong -> !wrong.isEmpty() && step.phase() != Phase.SERVERS
                    ? CompletableFuture.completedFuture(wrong)
                    : runner.settle(saga, step, unless)
                            .thenCompose(outcome -> verified(runner, saga, step, outcome))
                            .thenApply(outcome -> {
                                List<String> more = new ArrayList<>(wrong);
                                if (!outcome.ok()) {
                                    more.add(step.resource().title() + ": " + outcome.error());
                                }
                                return List.copyOf(more);
                            }));
        }
        return sofar;
    }

    /** Inspects a server again after its repair, because the apply may have left a hung one running. */
    private static CompletionStage<Outcome> verified(StepRunner runner, String saga, Step step, Outcome outcome) {
        return !outcome.ok() || step.phase() != Phase.SERVERS
                ? CompletableFuture.completedFuture(outcome)
                : runner.stillHolds(saga, step)
                        .thenApply(holds -> holds ? outcome : new Outcome("still does not work", outcome.millis()));
    }
}
