package sfo.it.chaos;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** Background tasks. Their failures are thrown when this object is closed. */
final class Workers implements AutoCloseable {
    @FunctionalInterface
    interface Task {
        void run() throws Exception;
    }

    private final List<FutureTask<Boolean>> tasks = new ArrayList<>();
    private final CountDownLatch closed = new CountDownLatch(1);

    void start(Task task) {
        FutureTask<Boolean> future = new FutureTask<>(() -> {
            task.run();
            return true;
        });
        tasks.add(future);
        Thread thread = new Thread(future, "chaos-worker");
        thread.setDaemon(true);
        thread.start();
    }

    /** Waits, and returns whether the task is to continue. */
    boolean pause(long millis) throws InterruptedException {
        return !closed.await(millis, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() throws IOException {
        closed.countDown();
        try {
            for (FutureTask<Boolean> task : tasks) {
                task.get();
            }
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }
}
