package sfo.agent.failover;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.protocol.plan.Resource;

/**
 * Keeps one group's resources {@linkplain sfo.ops.api.Adapter#prepare prepared} on this host. The preparation stores
 * nothing and no step depends on it, so a failure is only logged. Call it from one thread.
 */
public final class WarmStandby {
    /** How often the preparation is compared with the group's definition and the installed packages. */
    public static final Duration INTERVAL = Duration.ofSeconds(10);

    private static final Logger log = LoggerFactory.getLogger(WarmStandby.class);
    private static final Duration RETRY = Duration.ofMinutes(10);

    private final StepRunner runner;
    private final String group;
    private List<Resource> current = List.of();
    private CompletableFuture<Boolean> work = CompletableFuture.completedFuture(true);
    private volatile long retryAt = System.nanoTime();

    public WarmStandby(StepRunner runner, String group) {
        this.runner = runner;
        this.group = group;
    }

    /** Prepares these resources in their order, and discards the preparation of all others. */
    public void follow(List<Resource> wanted) {
        boolean same = wanted.equals(current);
        if (same && (!work.isDone() || System.nanoTime() - retryAt < 0)) {
            return;
        }
        for (Resource former : current.reversed()) {
            if (wanted.stream().noneMatch(former.getClass()::isInstance)) {
                work = work.thenCompose(_ -> runner.discard(former)).exceptionally(this::failed);
            }
        }
        for (Resource resource : wanted) {
            work = work.thenCompose(_ -> runner.prepare(resource)).exceptionally(this::failed);
        }
        current = wanted;
    }

    private boolean failed(Throwable error) {
        if (error.getCause() instanceof RejectedExecutionException) {
            return false; // The agent is stopping, which ends all that it has prepared.
        }
        retryAt = System.nanoTime() + RETRY.toNanos();
        log.info(
                "cannot prepare a start of group {}, so a failover may take longer: {}",
                group,
                FailoverSaga.cause(error));
        return false;
    }
}
