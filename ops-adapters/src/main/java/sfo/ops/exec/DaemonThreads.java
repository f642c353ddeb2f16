package sfo.ops.exec;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Threads for frequent work that may hang. */
public final class DaemonThreads {
    /** How long an idle thread is kept. This exceeds the interval between probes. */
    private static final long IDLE_SECONDS = 5;

    private DaemonThreads() {}

    /** Starts each task at once, on an idle thread if there is one. */
    public static ExecutorService pool(String name) {
        return new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                Thread.ofPlatform().daemon().name(name).factory());
    }
}
