package sfo.agent.failover;

import akka.actor.typed.BackoffSupervisorStrategy;
import akka.actor.typed.SupervisorStrategy;
import java.time.Duration;

/** Restarts persistent actors after a journal failure, which can be temporary on a full or slow disk. */
public final class Retry {
    private static final Duration FIRST = Duration.ofMillis(200);
    private static final Duration AT_MOST = Duration.ofSeconds(10);

    private Retry() {}

    /**
     * Restarts the actor with backoff, so that it replays its journal and learns which events were stored. The actor's
     * children keep running.
     */
    public static BackoffSupervisorStrategy ofJournal() {
        return SupervisorStrategy.restartWithBackoff(FIRST, AT_MOST, 0.1).withStopChildren(false);
    }
}
