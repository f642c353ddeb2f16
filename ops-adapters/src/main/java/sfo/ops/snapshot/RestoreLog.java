package sfo.ops.snapshot;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.server.RunFiles;
import sfo.ops.snapshot.files.Tree;
import sfo.protocol.json.Json;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResourceNames;

/** The write-ahead log of a volume's unfinished restore, and the history of its earlier ones. */
public record RestoreLog(Path root) {
    private static final int RESERVE = 256 << 10;

    private Path current() {
        return root.resolve(".sfo/snapshot-restore.json");
    }

    private Path ended() {
        return root.resolve(".sfo/snapshot-restores");
    }

    /**
     * The unfinished restore, if any. Ignores a restore that has already ended, even if its log has reappeared from a
     * backup of {@code .sfo}.
     */
    Optional<RestoreState> unfinished() throws HostException {
        return !Files.exists(current())
                ? Optional.empty()
                : read(current()).filter(state -> !Files.exists(ended().resolve(state.id() + ".json")));
    }

    /** Whether a step of the unfinished restore has failed. */
    public boolean hasFailed() throws HostException {
        return unfinished().filter(state -> !state.error().isEmpty()).isPresent();
    }

    /** The resources that must not be served, given their paths within the volume. */
    public Map<String, Reason> offline(Map<String, String> resources) throws HostException {
        Map<String, Reason> offline = new TreeMap<>();
        unfinished()
                .filter(state -> state.plan().replaces())
                .ifPresent(state -> Stream.concat(
                                // The plan has decided about the resources that were served when it was made.
                                concerned(resources, state.request().to()).stream()
                                        .filter(name -> !state.request()
                                                        .resources()
                                                        .containsKey(name)
                                                || state.request().skipped().contains(name)),
                                state.plan().stops().stream().filter(resources::containsKey))
                        .forEach(name -> offline.put(name, offline(name, state))));
        return offline;
    }

    private static Reason offline(String name, RestoreState state) {
        return ReasonCode.RESOURCE_OFFLINE
                .warns(
                        name + " is offline during the restore of " + state.subject()
                                + (state.error().isEmpty() ? "" : ": " + state.error()),
                        state.remedy())
                .about(name);
    }

    /**
     * Why a unit must not start. It is unknown which files the unit uses, so any restore that replaces data in the
     * group blocks it.
     *
     * @param volumes the directory with the mount points of the group's volumes
     */
    public static Optional<Reason> holdingBack(Path volumes, String unit) throws HostException {
        for (Path root : RunFiles.list(volumes)) {
            // Skip mounted snapshots (VOLUME@NAME), because they can contain the log of an earlier restore.
            Optional<RestoreState> state = volumes.relativize(root).toString().contains("@")
                    ? Optional.empty()
                    : new RestoreLog(root).unfinished();
            if (state.isPresent() && state.get().plan().replaces()) {
                return Optional.of(offline(ResourceNames.unit(unit), state.get()));
            }
        }
        return Optional.empty();
    }

    /** The resources through which clients reach files at or below the path. */
    List<String> concerned(Map<String, String> resources, String path) {
        return resources.entrySet().stream()
                .filter(resource -> places(resource.getValue())
                        .anyMatch(
                                place -> place.startsWith(path) || Path.of(path).startsWith(place)))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /** A resource's path as written, and the same path with symbolic links resolved. */
    Stream<Path> places(String path) {
        Path named = Tree.TOP.resolve(path).normalize();
        try {
            return Stream.of(
                    named,
                    Tree.TOP.resolve(root.toRealPath()
                            .relativize(new Tree(root).at(named).toRealPath())));
        } catch (IOException missing) {
            return Stream.of(named);
        }
    }

    /**
     * Stores the state, and reserves space for the next record, because a step may fill the volume. The reserve file is
     * recreated each time: a snapshot may hold the old file's blocks, so deleting it would free no space.
     */
    void write(RestoreState state) throws IOException {
        Path reserve = root.resolve(".sfo/snapshot-restore.reserve");
        Durable.delete(reserve);
        if (state.hasEnded()) {
            Durable.write(ended().resolve(state.id() + ".json"), Json.bytes(state));
            Durable.delete(current());
        } else {
            Durable.write(current(), Json.bytes(state));
            byte[] incompressible = new byte[RESERVE];
            new Random().nextBytes(incompressible);
            try {
                Files.write(reserve, incompressible);
            } catch (IOException full) {
                LoggerFactory.getLogger(RestoreLog.class)
                        .warn("Cannot reserve room in {}: {}", reserve, full.toString());
            }
        }
    }

    List<RestoreState> all() throws IOException, HostException {
        Map<String, RestoreState> all = new HashMap<>();
        unfinished().ifPresent(state -> all.put(state.id(), state));
        if (Files.isDirectory(ended())) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(ended(), "*.json")) {
                for (Path file : files) {
                    read(file).ifPresent(state -> all.put(state.id(), state));
                }
            }
        }
        return List.copyOf(all.values());
    }

    private static Optional<RestoreState> read(Path file) throws HostException {
        try {
            return Optional.of(Json.readComplete(Files.readString(file), RestoreState.class));
        } catch (NoSuchFileException ended) {
            return Optional.empty();
        } catch (IOException | UncheckedIOException e) {
            throw new HostException("cannot read " + file + ": " + e.getMessage() + "; if it is damaged, remove it", e);
        }
    }
}
