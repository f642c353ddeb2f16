package sfo.ops.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Sandbox.until;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import sfo.ops.Sandbox;

/**
 * A background thread that writes and flushes numbered records until the test ends. It counts the writes that were
 * acknowledged.
 */
public final class RecordWriter {
    private static final int RECORD = 512;

    private final AtomicInteger acknowledged = new AtomicInteger();
    private final Thread thread;
    private volatile boolean stopped;
    private volatile String error = "";

    /** Stores one record durably. */
    public interface Store {
        void write(int number) throws IOException;
    }

    /** Starts writing, and returns once the first records have been acknowledged. */
    public RecordWriter(Sandbox sandbox, Store store, AutoCloseable files) {
        thread = new Thread(() -> writeUntilStopped(store, files), "record writer");
        thread.setDaemon(true);
        thread.start();
        sandbox.atEnd(this::finish);
        awaitWrites();
    }

    public static RecordWriter appendingTo(Sandbox sandbox, Path path) throws IOException {
        FileChannel file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        Store append = number -> {
            file.write(StandardCharsets.US_ASCII.encode(record(number)));
            file.force(false);
        };
        return new RecordWriter(sandbox, append, file);
    }

    private void writeUntilStopped(Store store, AutoCloseable files) {
        try (files) {
            while (!stopped) {
                store.write(acknowledged.get());
                acknowledged.incrementAndGet();
            }
        } catch (Exception e) {
            error = e.toString();
        }
    }

    private static String record(int number) {
        return String.format(Locale.ROOT, "%0" + (RECORD - 1) + "d\n", number);
    }

    public int acknowledged() {
        return acknowledged.get();
    }

    /** The error that ended the writer, or an empty text. */
    public String error() {
        return error;
    }

    public void awaitWrites() {
        awaitWrites(20);
    }

    /** Waits for this many further writes. Fails at once if a write fails. */
    public void awaitWrites(int more) {
        int wanted = acknowledged() + more;
        until(more + " more writes", () -> acknowledged() > wanted || !error.isEmpty());
        assertThat(error).isEmpty();
    }

    /** Stops, and returns the number of acknowledged records. */
    public int finish() throws InterruptedException {
        stopped = true;
        thread.join(40_000);
        assertThat(thread.isAlive()).as("a write hangs").isFalse();
        return acknowledged();
    }

    /** The numbers below {@code count} whose records are not in the file. */
    public static List<Integer> missing(Path file, int count) throws IOException {
        String text = Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
        return IntStream.range(0, count)
                .filter(number -> !text.startsWith(record(number), number * RECORD))
                .boxed()
                .toList();
    }
}
