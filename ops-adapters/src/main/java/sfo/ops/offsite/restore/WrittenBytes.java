package sfo.ops.offsite.restore;

import java.io.File;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import sfo.ops.exec.DaemonThreads;

/**
 * Reports a restore's progress as the drop in the volume's free space. This works for both rsync and snapshot streams.
 */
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

    /** Reports the progress now, and again after each change until this reporter is stopped. */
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
