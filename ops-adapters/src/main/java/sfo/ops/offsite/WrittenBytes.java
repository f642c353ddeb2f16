package sfo.ops.offsite;

import java.io.File;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import sfo.ops.exec.DaemonThreads;

/** Reports how much of a volume's free space has been filled, which works for rsync and for streams alike. */
final class WrittenBytes {
    private static final Executor NEXT_SECOND =
            CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, DaemonThreads.pool("restore-progress"));

    private final File root;
    private final Consumer<String> progress;
    private long mostFree;
    private long reported = -1;
    private boolean stopped;

    WrittenBytes(Path root, Consumer<String> progress) {
        this.root = root.toFile();
        this.progress = progress;
    }

    /** Reports now, and then each change until it is stopped. */
    void report() {
        long free = root.getFreeSpace();
        synchronized (this) {
            if (stopped) {
                return;
            }
            mostFree = Math.max(mostFree, free);
            long mebibytes = (mostFree - free) >> 20;
            if (mebibytes > reported) {
                reported = mebibytes;
                progress.accept(mebibytes + " MiB written");
            }
        }
        NEXT_SECOND.execute(this::report);
    }

    synchronized void stop() {
        stopped = true;
    }
}
