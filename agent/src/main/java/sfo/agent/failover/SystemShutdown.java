package sfo.agent.failover;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.rules.saga.SagaState;
import sfo.agent.rules.saga.ShutdownRules;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.plan.Resource;

/**
 * Stops the groups when the operating system shuts down, while the network still carries their last writes to the
 * replicas. Nothing is journaled: after any boot, the agent already assumes that the groups' resources are gone.
 */
final class SystemShutdown {
    private static final Logger log = LoggerFactory.getLogger(SystemShutdown.class);
    private static final Duration MIRROR_LIMIT = Duration.ofSeconds(30);

    private final Map<String, SagaState> sagas = new ConcurrentHashMap<>();
    private volatile boolean begun;

    /** Records the latest state of a saga that began in this boot. */
    void track(String saga, SagaState state) {
        if (ShutdownRules.present(state).isEmpty()) {
            sagas.remove(saga);
        } else {
            sagas.put(saga, state);
        }
    }

    boolean hasBegun() {
        return begun;
    }

    /** Blocks until every group is stopped. Does nothing if only the agent is stopping. */
    void run(StepRunner runner) {
        if (!isShuttingDown(runner)) {
            return;
        }
        begun = true;
        CompletableFuture.allOf(sagas.entrySet().stream()
                        .map(saga -> runner.waiting(() -> stop(runner, saga.getKey(), saga.getValue()))
                                .toCompletableFuture())
                        .toArray(CompletableFuture<?>[]::new))
                .join();
        runner.host().finishShutdown();
    }

    private static boolean isShuttingDown(StepRunner runner) {
        try {
            return runner.host().isShuttingDown(Call.within(Duration.ofSeconds(5)));
        } catch (HostException e) {
            log.warn("cannot tell whether the system is shutting down; the groups keep running: {}", e.getMessage());
            return false;
        }
    }

    /**
     * Stops one group, and returns whether it stopped cleanly. If a step fails, the runner logs the error and the
     * remaining steps still run.
     */
    private static boolean stop(StepRunner runner, String saga, SagaState state) {
        boolean clean = true;
        for (ShutdownRules.Stop stop : ShutdownRules.stops(state)) {
            clean &= runner.revert(saga, stop.step(), stop.to())
                    .toCompletableFuture()
                    .join()
                    .ok();
        }
        for (Resource.PrimaryVolume primary : ShutdownRules.primaries(state)) {
            try {
                runner.host().mirror().shutDown(primary.group(), primary.volume(), Call.within(MIRROR_LIMIT));
            } catch (HostException e) {
                log.warn("cannot stop {}: {}", primary.title(), e.getMessage());
                clean = false;
            }
        }
        log.info(
                "system shutdown: group {} {}",
                state.plan().group(),
                clean ? "stopped cleanly" : "did not stop cleanly");
        return clean;
    }
}
