package sfo.agent.runtime;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import sfo.ops.api.Call;

/**
 * Keep-alive signals for long requests to a peer. The peer signals while it works, up to its own deadline. The
 * requester times out only when the signals stop.
 */
public final class KeepAlive {
    private KeepAlive() {}

    /** Signals at each interval until the work ends or its deadline passes. */
    public static void send(Future<?> work, Call call, Duration interval, Runnable signal) {
        after(interval, () -> {
            if (!work.isDone() && !call.left().isZero()) {
                signal.run();
                send(work, call, interval, signal);
            }
        });
    }

    /**
     * Completes the reply with {@code timedOut} if no signal arrives for the duration {@code silence}. Returns the
     * action that the caller must run for each signal.
     */
    public static <T> Runnable expect(CompletableFuture<T> reply, Duration silence, T timedOut) {
        AtomicLong signals = new AtomicLong();
        Runnable restart = () -> {
            long latest = signals.incrementAndGet();
            after(silence, () -> {
                if (signals.get() == latest) {
                    reply.complete(timedOut);
                }
            });
        };
        restart.run();
        return restart;
    }

    private static void after(Duration delay, Runnable action) {
        CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS, Runnable::run)
                .execute(action);
    }
}
