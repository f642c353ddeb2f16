package sfo.agent.history;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.rules.history.HistoryRules;
import sfo.ops.exec.Durable;
import sfo.protocol.control.Views.SagaView;
import sfo.protocol.json.Json;
import sfo.protocol.peer.MemberNews.Position;

/**
 * The history of all members. A row is added when it has ended, and never changes. So members that add each other's
 * rows, in any order, end with the same list. No method waits for the disk.
 */
public final class History implements AutoCloseable {
    static final int KEPT = 1000;
    public static final int PAGE = 50;
    private static final int VERSION = 1;
    private static final long LEFT_FREE = 8 << 20;
    private static final Logger LOG = LoggerFactory.getLogger(History.class);

    /** @param next where the following page begins */
    public record Page(List<SagaView> rows, Position next) {}

    record Stored(int version, List<SagaView> rows) {}

    private record Numbered(long number, SagaView row) {}

    private final String self;
    private final Path data;
    private final Path file;
    private final String run = UUID.randomUUID().toString();
    private final ExecutorService writer = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("history").factory());
    private final Set<SagaView> running = ConcurrentHashMap.newKeySet();

    /** By key, in the order in which they were added here. */
    private final Map<String, Numbered> added = new LinkedHashMap<>();

    private long count;

    /** Whether the file may have rows that were not read. It is then renamed instead of replaced. */
    private volatile boolean unreadable;

    /** Newest first. */
    private volatile List<SagaView> rows = List.of();

    public History(String self, Path data) {
        this.self = self;
        this.data = data;
        file = data.resolve("history.json");
        try {
            if (Files.exists(file)) {
                Stored stored = Json.read(Files.readString(file), Stored.class);
                if (stored.version() != VERSION) {
                    throw new IOException("its version is " + stored.version() + "; expected " + VERSION);
                }
                merge(stored.rows());
            }
        } catch (IOException | RuntimeException e) {
            unreadable = true;
            LOG.warn("Cannot read {}; using the other members' history: {}", file, e.toString());
        }
    }

    /** Adds those rows that have ended. */
    public synchronized void add(List<SagaView> more) {
        if (merge(more) && !writer.isShutdown()) {
            List<SagaView> all = rows;
            writer.execute(() -> write(all));
        }
    }

    private boolean merge(List<SagaView> more) {
        Map<String, SagaView> byKey = byKey(Stream.concat(
                rows.stream(), more.stream().filter(row -> row.ended().isPresent())));
        List<SagaView> all = byKey.values().stream()
                .sorted(HistoryRules.NEWEST_FIRST)
                .limit(KEPT)
                .toList();
        if (all.equals(rows)) {
            return false;
        }
        added.keySet().retainAll(all.stream().map(HistoryRules::key).collect(Collectors.toSet()));
        all.forEach(row -> added.computeIfAbsent(HistoryRules.key(row), _ -> new Numbered(++count, row)));
        rows = all;
        return true;
    }

    private Map<String, SagaView> byKey(Stream<SagaView> some) {
        return some.map(row -> row.appliance().isEmpty() ? row.with(self, row.steps()) : row)
                .collect(Collectors.toMap(HistoryRules::key, row -> row, (first, _) -> first));
    }

    /** Lists a row on this appliance until the returned action is run. */
    public Runnable showWhileRunning(SagaView row) {
        running.add(row);
        return () -> running.remove(row);
    }

    /**
     * The history as an administrator reads it, newest first.
     *
     * @param local rows that this appliance keeps elsewhere, such as in its journal, and that may be running or expired
     *     here
     */
    public List<SagaView> list(List<SagaView> local) {
        return HistoryRules.joined(
                List.copyOf(byKey(Stream.of(rows, local, running).flatMap(some -> some.stream()))
                        .values()));
    }

    /** The rows that have ended, as each appliance has recorded them, newest first. */
    public List<SagaView> rows() {
        return rows;
    }

    /** A value that differs after any change. */
    public synchronized Object revision() {
        return List.of(count, running.hashCode());
    }

    /** The rows that were added since a position. A position from before this agent's start counts as the beginning. */
    public synchronized Page after(Optional<Position> known) {
        long from = known.filter(position -> position.run().equals(run))
                .map(Position::count)
                .orElse(0L);
        List<Numbered> page = added.values().stream()
                .filter(each -> each.number() > from)
                .limit(PAGE)
                .toList();
        return new Page(
                page.stream().map(Numbered::row).toList(),
                new Position(run, page.isEmpty() ? from : page.getLast().number()));
    }

    private void write(List<SagaView> all) {
        try {
            if (all.equals(rows)) {
                byte[] content = Json.bytes(new Stored(VERSION, all));
                if (Files.getFileStore(data).getUsableSpace() - content.length < LEFT_FREE) {
                    throw new IOException("the disk is nearly full, and the journal needs what is left");
                }
                if (unreadable && Files.exists(file)) {
                    Files.move(file, data.resolve("history." + run + ".unreadable"));
                }
                unreadable = false;
                Durable.write(file, content);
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
                LOG.warn("The newest rows were not written to {}", file);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
