package sfo.ops.replaced;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;

/** Runs one guard's tasks in order on a separate thread, so that callers can time out if the volume hangs. */
final class Worker {
    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);
    /**
     * The delay before a check, which lets a burst of changes end first. Recreating a file while {@code rm -r} is
     * running would make that command fail.
     */
    private static final Duration DELAY = Duration.ofMillis(100);

    private final String subject;
    private final Io.Task check;
    private final ScheduledThreadPoolExecutor executor;
    private final AtomicBoolean due = new AtomicBoolean();
    private String lastError = "";

    /** @param check what {@link #wake} runs */
    Worker(String subject, Io.Task check) {
        this.subject = subject;
        this.check = check;
        executor = new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().daemon().name("guard " + subject).factory());
        executor.setKeepAliveTime(10, TimeUnit.SECONDS);
        executor.allowCoreThreadTimeOut(true);
    }

    void wake() {
        if (due.compareAndSet(false, true)) {
            var _ = executor.schedule(this::runCheck, DELAY.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void runCheck() {
        due.set(false);
        try {
            check.run();
            lastError = "";
        } catch (HostException | IOException | RuntimeException e) {
            if (!e.toString().equals(lastError)) {
                LOG.warn("Cannot protect {}: {}", subject, e.toString());
            }
            lastError = e.toString();
        }
    }

    void run(Io.Task task, Call call) throws HostException {
        get(
                () -> {
                    task.run();
                    return task;
                },
                call);
    }

    /** Runs work that must not prevent a group from being served or released. A failure is only logged. */
    void attempt(Io.Task task, Call call) {
        try {
            run(task, call);
        } catch (HostException e) {
            LOG.warn("Cannot protect {}: {}", subject, e.getMessage());
        }
    }

    /** A task that has not begun by the deadline is dropped. */
    <T> T get(Callable<T> task, Call call) throws HostException {
        Future<T> result = executor.submit(task);
        try {
            return result.get(call.left().toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof HostException cause
                    ? cause
                    : new HostException(subject + ": " + e.getCause(), e);
        } catch (TimeoutException e) {
            throw new HostException("timed out while waiting for " + subject, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted while waiting for " + subject, e);
        } finally {
            result.cancel(false);
        }
    }
}
