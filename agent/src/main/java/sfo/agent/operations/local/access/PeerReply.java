package sfo.agent.operations.local.access;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Waits for an appliance's reply: briefly if the appliance is silent, and longer if it is only busy. */
final class PeerReply {
    private static final Duration RECHECK = Duration.ofMillis(250);

    private PeerReply() {}

    /**
     * Returns the reply, or empty if it does not arrive in time.
     *
     * @param atLeast the wait for an appliance that does not respond
     * @param atMost the wait for an appliance that keeps responding
     */
    static <T> CompletableFuture<Optional<T>> await(
            CompletableFuture<T> reply,
            Supplier<CompletionStage<Boolean>> responds,
            Duration atLeast,
            Duration atMost) {
        return whileResponding(reply.orTimeout(atMost.toMillis(), TimeUnit.MILLISECONDS), responds, atLeast);
    }

    private static <T> CompletableFuture<Optional<T>> whileResponding(
            CompletableFuture<T> reply, Supplier<CompletionStage<Boolean>> responds, Duration wait) {
        return within(reply, wait)
                .thenCompose(answer -> reply.isDone()
                        ? within(reply, Duration.ZERO)
                        : responds.get()
                                .thenCompose(yes -> yes
                                        ? whileResponding(reply, responds, RECHECK)
                                        : within(reply, Duration.ZERO)));
    }

    private static <T> CompletableFuture<Optional<T>> within(CompletableFuture<T> reply, Duration wait) {
        return reply.thenApply(Optional::of)
                .exceptionally(expired -> Optional.empty())
                .completeOnTimeout(Optional.empty(), wait.toMillis(), TimeUnit.MILLISECONDS);
    }
}
