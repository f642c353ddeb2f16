package sfo.agent.failover;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import sfo.protocol.plan.Step;

/** Inspects the resources of completed steps. */
final class ResourceProbe {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private ResourceProbe() {}

    /**
     * @param missing the steps whose resources are not in the desired state
     * @param broken a message for each problem; a planned update does not count as a problem
     */
    record Seen(List<Step> missing, List<String> broken) {}

    static CompletionStage<Seen> at(StepRunner runner, String saga, List<Step> steps) {
        List<CompletableFuture<Seen>> all = steps.stream()
                .map(step -> runner.probe(saga, step)
                        .toCompletableFuture()
                        .orTimeout(LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                        .handle((found, e) ->
                                e != null ? broken(step, "probe failed: " + FailoverSaga.cause(e)) : seen(step, found)))
                .toList();
        return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
                .thenApply(done -> new Seen(
                        all.stream().flatMap(one -> one.join().missing.stream()).toList(),
                        all.stream().flatMap(one -> one.join().broken.stream()).toList()));
    }

    private static Seen seen(Step step, StepRunner.Condition found) {
        return switch (found) {
            case HOLDS -> new Seen(List.of(), List.of());
            case UPDATE_PLANNED -> new Seen(List.of(step), List.of());
            case BROKEN -> broken(step, "is no longer in the expected state");
        };
    }

    private static Seen broken(Step step, String problem) {
        return new Seen(List.of(step), List.of(step.resource().title() + ": " + problem));
    }
}
