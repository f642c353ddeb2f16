package sfo.agent.group;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.ops.api.Call;
import sfo.protocol.model.Fault;
import sfo.protocol.model.VolumeProgress;

/** Runs one group's health checks off the actor's thread, one at a time, so that a stuck check blocks only one thread. */
final class HealthPoller {
    private static final Duration LIMIT = Duration.ofSeconds(15);
    /** How often the quotas of a served group are set again. */
    private static final Duration ENFORCEMENT = Duration.ofSeconds(5);

    private final GroupEnvironment around;
    private final Consumer<Input> results;
    private CompletableFuture<List<Fault>> running = CompletableFuture.completedFuture(List.of());
    private CompletableFuture<?> enforcing = running;
    private long nextEnforcement = System.nanoTime();

    HealthPoller(GroupEnvironment around, Consumer<Input> results) {
        this.around = around;
        this.results = results;
    }

    void poll(MemberEffect.CheckHealth request) {
        if (running.isDone()) {
            running = start(request, false);
            var _ = report(request, running);
        }
        // btrfs forgets a setting at each mount, and a crash can leave a limit lifted.
        if (request.term().isPresent() && enforcing.isDone() && System.nanoTime() - nextEnforcement >= 0) {
            nextEnforcement = System.nanoTime() + ENFORCEMENT.toNanos();
            enforcing = around.runner()
                    .waiting(() -> {
                        around.host().quotas().enforce(request.group());
                        return request;
                    })
                    .toCompletableFuture();
        }
    }

    /** Probes now. The stage completes after the result has been reported. */
    CompletionStage<List<Fault>> probeNow(MemberEffect.CheckHealth request) {
        running = running.handle((faults, error) -> request).thenCompose(next -> start(next, true));
        return report(request, running);
    }

    private CompletableFuture<List<Fault>> start(MemberEffect.CheckHealth request, boolean now) {
        return around.runner()
                .waiting(() -> around.host().health().check(request.group(), request.term(), now, Call.within(LIMIT)))
                .toCompletableFuture();
    }

    private CompletionStage<List<Fault>> report(
            MemberEffect.CheckHealth request, CompletableFuture<List<Fault>> check) {
        return check.copy()
                .completeOnTimeout(unknown("they did not end in time"), LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(e -> unknown(Failures.why(e)))
                .whenComplete((faults, never) ->
                        results.accept(new Input.HealthChecked(request.term(), faults, progress(request))));
    }

    private Map<String, VolumeProgress> progress(MemberEffect.CheckHealth request) {
        return request.term()
                .map(term -> around.host().health().progress(request.group().name(), term))
                .orElse(Map.of());
    }

    private static List<Fault> unknown(String why) {
        return List.of(Fault.Kind.UNKNOWN.fails("probes", "the health probes failed: " + why));
    }
}
