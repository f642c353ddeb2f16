package sfo.agent.failover;

import java.time.Duration;
import java.util.ArrayList;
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
}
