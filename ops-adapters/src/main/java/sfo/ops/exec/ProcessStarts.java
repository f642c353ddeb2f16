package sfo.ops.exec;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** The commands that are being started. Until its start returns, each keeps the agent's files open, even those closed since. */
@NullMarked
public final class ProcessStarts {
    private static final int LONGEST_SECONDS = 2;
    private static final Map<Thread, CompletableFuture<Boolean>> CURRENT = new ConcurrentHashMap<>();

    interface Start<T> {
        T run() throws IOException;
    }

    private ProcessStarts() {}

    static <T> T run(Start<T> start) throws IOException {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        CURRENT.put(Thread.currentThread(), done);
        try {
            return start.run();
        } finally {
            CURRENT.remove(Thread.currentThread());
            done.complete(true);
        }
    }

    /** Waits briefly for the starts that are in progress now. Delays none of them. */
    public static void await() {
        CompletableFuture.allOf(CURRENT.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> true)
                .completeOnTimeout(false, LONGEST_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    /**
     * Replaces the JDK's default way to start a process, whose jspawnhelper refuses to work for a running JVM once the JDK
     * on disk has been updated. FORK copies the JVM's page tables: with a heap of 100 MiB, it takes 5.4 ms for each
     * command, and VFORK 0.6 ms. Java 25 deprecates VFORK, so later versions get FORK.
     *
     * <p>This has no effect once a process has been started, or the environment has been read.
     */
    public static void chooseMechanism() {
        String property = "jdk.lang.Process.launchMechanism";
        if (System.getProperty(property) != null || Architecture.current().isEmpty()) {
            return;
        }
        System.setProperty(property, Runtime.version().feature() == 25 ? "VFORK" : "FORK");
        // When the JDK reads the property, it prints advice to remove it, which a user cannot follow.
        PrintStream err = System.err;
        System.setErr(new PrintStream(OutputStream.nullOutputStream()));
        try {
            Class.forName("java.lang.ProcessImpl");
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException("this JDK has no java.lang.ProcessImpl", e);
        } finally {
            System.setErr(err);
        }
    }
}
