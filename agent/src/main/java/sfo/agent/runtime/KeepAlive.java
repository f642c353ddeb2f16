package sfo.agent.runtime;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import sfo.ops.api.Call;

/** Lets a request to a peer last as long as the peer's own deadline, while a silent peer still times out promptly. */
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

    /** Completes the reply with {@code timedOut} after this much silence. Returns the action to run for each signal. */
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
