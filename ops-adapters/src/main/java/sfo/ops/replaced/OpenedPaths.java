package sfo.ops.replaced;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import sfo.ops.api.HostException;
import sfo.ops.server.GroupServers;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.fs.FileId;

/**
 * The share directories and state files that a running SMB or NFS server has opened. The list is discarded when the
 * server stops.
 */
record OpenedPaths(GroupServers.Server server) {
    private FileIds ids() {
        return new FileIds(server.file("opened.json"));
    }

    private Path request() {
        return server.file("reopen");
    }

    /** Records the files that these paths refer to, unless they are already recorded. Forgets all other paths. */
    void record(List<Path> paths) throws HostException, IOException {
        Map<String, FileId> known = ids().read();
        Map<String, FileId> now = new TreeMap<>();
        for (Path path : paths) {
            FileId id = known.get(path.toString());
            (id == null ? FileId.of(path) : Optional.of(id)).ifPresent(found -> now.put(path.toString(), found));
        }
        if (Files.isDirectory(server.folder())) {
            ids().write(now);
        }
    }

    /** The directories that were moved away and replaced, each with its new location. Clients can still write to them. */
    Map<Path, Path> moved() throws IOException {
        Map<Path, Path> moved = new TreeMap<>();
        for (Map.Entry<String, FileId> entry : ids().read().entrySet()) {
            Path path = Path.of(entry.getKey());
            if (Files.isDirectory(path) && !entry.getValue().isAt(path)) {
                locate(entry.getValue(), path).ifPresent(location -> moved.put(path, location));
            }
        }
        return moved;
    }

    private static Optional<Path> locate(FileId directory, Path replacement) throws IOException {
        Optional<FileId.Open> found = directory.open(replacement);
        if (found.isEmpty()) {
            return Optional.empty();
        }
        try (FileId.Open open = found.get()) {
            Path location = Files.readSymbolicLink(open.path());
            return directory.isAt(location) ? Optional.of(location) : Optional.empty();
        }
    }

    void requestRestart() throws HostException {
        RunFiles.write(request(), "");
    }

    boolean isRestarting() {
        return Files.exists(request()) || !Files.exists(ids().file());
    }

    /**
     * Whether a restart was requested, or the server has a deleted directory or state file open. A share whose
     * directory is simply missing causes no restart.
     */
    boolean needsRestart() throws IOException {
        for (Map.Entry<String, FileId> entry : ids().read().entrySet()) {
            Path path = Path.of(entry.getKey());
            if (!entry.getValue().isAt(path)
                    && (Files.isDirectory(path)
                            ? locate(entry.getValue(), path).isEmpty()
                            : entry.getKey().contains("/.sfo/"))) {
                return true;
            }
        }
        return Files.exists(request());
    }
}
