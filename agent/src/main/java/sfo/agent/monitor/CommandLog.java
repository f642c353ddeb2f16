package sfo.agent.monitor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.exec.Durable;
import sfo.protocol.control.Views.SagaView;
import sfo.protocol.json.Json;

/**
 * The history of the commands that changed something, on any member. A row is added when its command has ended, and
 * never changes. So members that add each other's rows, in any order, end with the same list.
 */
public final class CommandLog implements AutoCloseable {
    static final int KEPT = 1000;
    private static final Logger LOG = LoggerFactory.getLogger(CommandLog.class);
    private static final Comparator<SagaView> NEWEST_FIRST =
            Comparator.comparing(SagaView::started).thenComparing(SagaView::id).reversed();

    record Stored(int version, List<SagaView> rows) {}

    private final Path file;

    /** A slow or full disk must delay no command. */
    private final ExecutorService writer =
            Executors.newSingleThreadExecutor(task -> Monitor.daemon(task, "command-log"));

    private volatile List<SagaView> rows;

    public CommandLog(Path data) {
        file = data.resolve("commands.json");
        rows = read(file);
    }

    private static List<SagaView> read(Path file) {
        try {
            return Files.exists(file)
                    ? List.copyOf(
                            Json.read(Files.readString(file), Stored.class).rows())
                    : List.of();
        } catch (IOException | RuntimeException e) {
            LOG.warn("Cannot read {}; using the other members' history: {}", file, e.toString());
            return List.of();
        }
    }

    /** Newest first. */
    public List<SagaView> rows() {
        return rows;
    }

    /** Equal on members that have the same rows. */
    public int digest() {
        return rows.stream().map(SagaView::id).toList().hashCode();
    }

    public synchronized void add(List<SagaView> more) {
        Map<String, SagaView> byId = new LinkedHashMap<>();
        Stream.concat(rows.stream(), more.stream()).forEach(row -> byId.putIfAbsent(row.id(), row));
        List<SagaView> all =
                byId.values().stream().sorted(NEWEST_FIRST).limit(KEPT).toList();
        if (!all.equals(rows) && !writer.isShutdown()) {
            rows = all;
            writer.execute(() -> write(all));
        }
    }

    private void write(List<SagaView> all) {
        try {
            if (all.equals(rows)) {
                Durable.write(file, Json.bytes(new Stored(1, all)));
            }
        } catch (IOException e) {
            LOG.warn("Cannot write {}: {}", file, e.toString());
        }
    }

    @Override
    public void close() {
        synchronized (this) {
            writer.shutdown();
        }
        try {
            if (!writer.awaitTermination(2, TimeUnit.SECONDS)) {
                LOG.warn("The newest commands were not written to {}", file);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
