package sfo.ops.exec;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import sfo.ops.api.HostException;

/**
 * Runs work that may hang on a background thread, one run at a time. Callers see the result of the last completed run.
 */
public final class Probe<T> {
    private static final ExecutorService THREADS = DaemonThreads.pool("probe");

    private CompletableFuture<Void> run = CompletableFuture.completedFuture(null);
    private OptionalLong startedAt = OptionalLong.empty();
    private volatile T result;

    public Probe(T initial) {
        this.result = initial;
    }

    /** Starts a run, unless one is in progress or began within the interval. */
    public synchronized void start(Duration interval, Supplier<T> work) {
        long now = System.nanoTime();
        if (run.isDone() && (startedAt.isEmpty() || now - startedAt.getAsLong() >= interval.toNanos())) {
            startedAt = OptionalLong.of(now);
            run = CompletableFuture.runAsync(() -> result = work.get(), THREADS);
        }
    }

    /** When the run in progress began, by the monotonic clock. */
    public synchronized OptionalLong runningSince() {
        return run.isDone() ? OptionalLong.empty() : startedAt;
    }

    /** Waits until the current run has ended, or has been running for {@code age}. */
    public void await(Duration age) throws HostException {
        CompletableFuture<Void> current;
        long left;
        synchronized (this) {
            current = run;
            left = age.toNanos() - (System.nanoTime() - startedAt.orElse(0));
        }
        try {
            current.get(Math.max(0, left), TimeUnit.NANOSECONDS);
        } catch (TimeoutException stillRunning) {
            // The caller detects the timeout through runningSince.
        } catch (ExecutionException e) {
            throw new HostException("a probe failed: " + e.getCause(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted while waiting for a probe", e);
        }
    }

    public T result() {
        return result;
    }
}
