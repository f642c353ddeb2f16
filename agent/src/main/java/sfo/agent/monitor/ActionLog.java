package sfo.agent.monitor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.history.History;
import sfo.ops.exec.Durable;
import sfo.protocol.control.Views;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;

/**
 * Records the actions that were started from this appliance's dashboard, and adds them to the history when they end.
 */
public final class ActionLog {
    private static final Logger LOG = LoggerFactory.getLogger(ActionLog.class);
    private static final int KEPT = 200;
    private static final Set<String> OPERATIONS = Set.of("failover", "undo", "move", "drill", "snapshot-restore");

    /**
     * @param group empty if the action does not concern a group
     * @param command the equivalent command line
     * @param state {@code RUNNING}, {@code DONE}, {@code FAILED}, or {@code INTERRUPTED} if the agent stopped meanwhile
     * @param text the command's result
     * @param operation whether the action starts an operation, which has its own row in the history
     */
    public record Entry(
            String id,
            String action,
            String group,
            String command,
            String operator,
            String reason,
            Instant started,
            Optional<Instant> ended,
            String state,
            String text,
            boolean operation) {
        Entry in(String newState, Optional<Instant> end, String result) {
            return new Entry(id, action, group, command, operator, reason, started, end, newState, result, operation);
        }

        Views.SagaView view() {
            return new Views.SagaView(
                    id,
                    group,
                    "dashboard-" + action,
                    Claim.NONE,
                    state,
                    operator,
                    (reason.isEmpty() ? command : reason + " (" + command + ")")
                            + (state.equals("DONE") || text.isEmpty() ? "" : ": " + text),
                    started,
                    ended,
                    List.of(),
                    Optional.empty(),
                    List.of());
        }
    }

    record Stored(int version, List<Entry> entries) {}

    private static final String RUNNING = "RUNNING";

    private final Path file;
    private final History history;

    /** The entries, newest first. */
    private volatile List<Entry> entries;

    public ActionLog(Path data, History history) {
        this.history = history;
        file = data.resolve("dashboard-actions.json");
        entries = read(file);
    }

    private static List<Entry> read(Path file) {
        try {
            return !Files.exists(file)
                    ? List.of()
                    : Json.read(Files.readString(file), Stored.class).entries().stream()
                            .map(entry -> entry.state().equals(RUNNING)
                                    ? entry.in("INTERRUPTED", Optional.of(entry.started()), "The agent stopped.")
                                    : entry)
                            .toList();
        } catch (IOException | RuntimeException e) {
            LOG.warn("Ignoring {}: {}", file, e.toString());
            return List.of();
        }
    }

    /** Records the start of an action. Returns empty if a running action is in its way. */
    public synchronized Optional<Entry> begin(
            String action, String group, String command, String operator, String reason, Predicate<Entry> inTheWay) {
        if (entries.stream().anyMatch(entry -> entry.state().equals(RUNNING) && inTheWay.test(entry))) {
            return Optional.empty();
        }
        Entry entry = new Entry(
                UUID.randomUUID().toString(),
                action,
                group,
                command,
                operator,
                reason,
                Instant.now(),
                Optional.empty(),
                RUNNING,
                "",
                OPERATIONS.contains(action));
        LOG.info("{} runs \"{}\": {}", operator, command, reason);
        store(Stream.concat(Stream.of(entry), entries.stream()).limit(KEPT).toList());
        return Optional.of(entry);
    }

    public synchronized void end(Entry begun, boolean done, String text) {
        store(entries.stream()
                .map(entry -> entry.equals(begun)
                        ? entry.in(done ? "DONE" : "FAILED", Optional.of(Instant.now()), text)
                        : entry)
                .toList());
        history.add(rows());
    }

    /**
     * Stores the entries. A failed write is only logged, so that a group can still be moved off an appliance whose disk
     * is full.
     */
    private void store(List<Entry> all) {
        entries = all;
        try {
            Durable.write(file, Json.bytes(new Stored(1, all)));
        } catch (IOException e) {
            LOG.warn("Cannot write {}: {}", file, e.toString());
        }
    }

    public Optional<Entry> latest(Predicate<Entry> wanted) {
        return entries.stream().filter(wanted).findFirst();
    }

    /** A value that differs after an action has begun or ended. */
    public int changes() {
        return entries.hashCode();
    }

    /** The actions as rows of the history. */
    public List<Views.SagaView> rows() {
        return entries.stream()
                .filter(entry -> !entry.operation())
                .map(Entry::view)
                .toList();
    }
}
