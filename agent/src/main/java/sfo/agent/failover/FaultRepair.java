package sfo.agent.failover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import sfo.agent.rules.saga.RepairRules;
import sfo.agent.rules.saga.SagaRequest;
import sfo.ops.api.Call;
import sfo.ops.api.HealthProbes;
import sfo.protocol.model.Fault;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Step;

/**
 * Runs the steps of one repair. A repair is not journaled: its steps are idempotent and already in the stored plan, and
 * if it is interrupted, the health probes find the fault again.
 */
final class FaultRepair {
    private static final Duration KILL_LIMIT = Duration.ofSeconds(30);
    private static final Duration CHECK_LIMIT = Duration.ofHours(12);

    private FaultRepair() {}

    /**
     * Runs the repair, and completes with the first error or an empty string. {@code unless} is as in
     * {@link StepRunner#apply}.
     */
    static CompletionStage<String> run(
            StepRunner runner, String saga, Plan plan, SagaRequest.Repair request, Supplier<String> unless) {
        Fault fault = request.fault();
        HealthProbes health = runner.host().health();
        RepairRules.Sequence sequence = RepairRules.repair(fault, request.attempt(), plan);
        List<Supplier<CompletionStage<String>>> actions = new ArrayList<>();
        if (fault.kind() == Fault.Kind.DAEMON) {
            actions.add(() -> runner.waiting(() -> {
                health.killHung(plan.group(), fault.name(), Call.within(KILL_LIMIT));
                return "";
            }));
        }
        if (fault.kind() == Fault.Kind.SERVER) {
            actions.add(() -> runner.waiting(() -> {
                health.killHungServer(plan.group(), fault.name());
                return "";
            }));
        }
        for (Step step : sequence.stop()) {
            if (sequence.check().equals(Optional.of(step))) {
                actions.add(() -> runner.waiting(() -> {
                    health.evictUsers(plan.group(), fault.name());
                    return "";
                }));
            }
            Facts stopped =
                    sequence.check().equals(Optional.of(step)) ? Facts.NOTHING.withForcedUnmount() : Facts.NOTHING;
            actions.add(() -> runner.revert(saga, step, stopped).thenApply(outcome -> outcome.errorOf(step)));
        }
        // Run the file system check under the mount step's process tag. Releasing the group then cancels the check if
        // it is read-only, or waits for it if it is repairing.
        sequence.check()
                .ifPresent(mount -> actions.add(() -> runner.waiting(() -> {
                    health.checkFileSystem(
                            plan.group(), fault.name(), Call.of(StepRunner.tag(saga, mount), CHECK_LIMIT));
                    return "";
                })));
        for (Step step : sequence.start()) {
            actions.add(() -> runner.settle(saga, step, unless).thenApply(outcome -> outcome.errorOf(step)));
        }
        CompletionStage<String> result = CompletableFuture.completedFuture("");
        for (Supplier<CompletionStage<String>> action : actions) {
            result = result.thenApply(error -> error.isEmpty() ? unless.get() : error)
                    .thenCompose(error -> error.isEmpty() ? action.get() : CompletableFuture.completedFuture(error));
        }
        return result.whenComplete((error, e) -> health.onRepaired(plan.group()));
    }

    /**
     * Applies the steps again, and completes with their errors. Every server is tried, but an interface opens only if
     * all earlier steps succeeded.
     */
    static CompletionStage<List<String>> reapply(
            StepRunner runner, String saga, List<Step> steps, Supplier<String> unless) {
        CompletionStage<List<String>> result = CompletableFuture.completedFuture(List.of());
        for (Step step : steps) {
            result = result.thenCompose(errors -> !errors.isEmpty() && step.phase() != Phase.SERVERS
                    ? CompletableFuture.completedFuture(errors)
                    : runner.settle(saga, step, unless)
                            .thenCompose(outcome -> verified(runner, saga, step, outcome))
                            .thenApply(error -> error.isEmpty()
                                    ? errors
                                    : Stream.concat(errors.stream(), Stream.of(error))
                                            .toList()));
        }
        return result;
    }

    /** Checks that a server works after its step was applied, because the step does not replace a hung server. */
    private static CompletionStage<String> verified(
            StepRunner runner, String saga, Step step, StepRunner.Outcome outcome) {
        return !outcome.ok() || step.phase() != Phase.SERVERS
                ? CompletableFuture.completedFuture(outcome.errorOf(step))
                : runner.stillHolds(saga, step)
                        .thenApply(holds -> holds ? "" : step.resource().title() + ": still does not work");
    }
}
