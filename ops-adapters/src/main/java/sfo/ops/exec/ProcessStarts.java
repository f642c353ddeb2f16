package sfo.ops.exec;

import java.io.IOException;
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
}
