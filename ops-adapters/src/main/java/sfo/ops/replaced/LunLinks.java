package sfo.ops.replaced;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.fs.FileId;

/**
 * Records which file each LUN of a group is served from, and keeps a hard link to that file. All changes must come from
 * a single thread.
 */
final class LunLinks {
    private static final Logger LOG = LoggerFactory.getLogger(LunLinks.class);

    enum State {
        INTACT,
        /** Another file is at the LUN's path, or at {@link LunFile#restored}. */
        REPLACED,
        /** No file exists at the path. */
        REMOVED,
        /** The served file and its hard link are both deleted, so the data is lost when the server closes it. */
        UNSAVED
    }

    private final FileIds ids;
    private Set<Path> transfers = Set.of();

    LunLinks(Path record) {
        this.ids = new FileIds(record);
    }

    Map<LunFile, State> states(Collection<LunFile> files) throws HostException, IOException {
        Map<String, FileId> known = ids.read();
        Map<LunFile, State> states = new HashMap<>();
        for (LunFile file : files) {
            FileId served = known.get(file.path().toString());
            if (served == null || served.isAt(file.path())) {
                states.put(file, Files.exists(file.restored()) ? State.REPLACED : State.INTACT);
            } else if (file.linkTo(served).isEmpty()) {
                states.put(file, State.UNSAVED);
            } else {
                states.put(file, Files.exists(file.path()) ? State.REPLACED : State.REMOVED);
            }
        }
        return states;
    }

    State state(LunFile file) throws HostException, IOException {
        return states(List.of(file)).getOrDefault(file, State.INTACT);
    }

    Set<String> paths() throws IOException {
        return ids.read().keySet();
    }

    Optional<FileId> served(LunFile file) throws IOException {
        return Optional.ofNullable(ids.read().get(file.path().toString()));
    }

    void remember(Map<LunFile, FileId> served) throws HostException, IOException {
        Map<String, FileId> known = ids.read();
        served.forEach((file, id) -> known.put(file.path().toString(), id));
        ids.write(known);
    }

    /** Creates the missing links, and flushes them to disk before returning. */
    void link(Collection<LunFile> files) throws HostException, IOException {
        boolean threatened = hasNewTransfer(files);
        Set<Path> changed = new HashSet<>();
        forServed(files, (file, served) -> {
            Optional<Path> link = file.linkTo(served);
            if (link.isEmpty() && create(file, served)) {
                changed.add(file.links());
            } else if (link.isPresent() && threatened) {
                Files.move(link.get(), file.newLink(served));
            }
            file.removeOldCopies(served);
        });
        for (Path directory : changed) {
            Durable.sync(directory);
        }
    }

    /**
     * Whether rsync has created a new hidden temporary file among the links. rsync later renames that file over the
     * link, unless the link has been renamed by then.
     */
    private boolean hasNewTransfer(Collection<LunFile> files) throws HostException {
        Set<Path> earlier = transfers;
        transfers = entries(files).stream()
                .filter(entry -> entry.getFileName().toString().startsWith("."))
                .collect(Collectors.toSet());
        return !earlier.containsAll(transfers);
    }

    private static List<Path> entries(Collection<LunFile> files) throws HostException {
        List<Path> entries = new ArrayList<>();
        for (Path directory : files.stream().map(LunFile::links).distinct().toList()) {
            entries.addAll(RunFiles.list(directory));
        }
        return entries;
    }

    /** Creates the hard link, and returns whether it did. The LUN is still served if there is no room for the link. */
    private static boolean create(LunFile file, FileId served) throws IOException {
        Optional<FileId.Open> found = served.isAt(file.path()) ? FileId.Open.of(file.path()) : served.open(file.root());
        if (found.isEmpty()) {
            return false;
        }
        try (FileId.Open open = found.get()) {
            return served.isAt(open.path()) && open.link(file.newLink(served));
        } catch (HostException e) {
            LOG.warn("Cannot link {}: {}", file.path(), e.getMessage());
            return false;
        }
    }

    /** Puts the served files back at their paths, before a server opens them. */
    void reinstate(Collection<LunFile> files) throws HostException, IOException {
        forServed(files, (file, served) -> {
            Optional<Path> link = served.isAt(file.path()) ? Optional.empty() : file.linkTo(served);
            if (link.isPresent()) {
                file.reinstate(link.get());
            }
        });
    }

    /** Releases the links of files that no server has open any more. */
    void release(Collection<LunFile> files) throws HostException, IOException {
        reinstate(files);
        forServed(files, (file, served) -> file.unlink());
        Map<String, FileId> known = ids.read();
        files.forEach(file -> known.remove(file.path().toString()));
        ids.write(known);
    }

    /**
     * Removes links that a crash left behind and that belong to none of these files. Keeps a link if it is the last
     * reference to its data.
     */
    static void removeOthers(Collection<LunFile> files) throws HostException, IOException {
        Set<String> prefixes = files.stream().map(LunFile::prefix).collect(Collectors.toSet());
        Map<Path, LunFile> directories = new HashMap<>();
        files.forEach(file -> directories.put(file.links(), file));
        for (LunFile file : directories.values()) {
            for (Path entry : RunFiles.list(file.links())) {
                if (prefixes.stream().noneMatch(entry.getFileName().toString()::startsWith)
                        && Files.isRegularFile(entry)
                        && (int) Files.getAttribute(entry, "unix:nlink") > 1) {
                    file.removeLink(entry);
                }
            }
        }
    }

    void forgetAll() throws HostException {
        RunFiles.delete(ids.file());
    }

    private interface Action {
        void on(LunFile file, FileId served) throws HostException, IOException;
    }

    private void forServed(Collection<LunFile> files, Action action) throws HostException, IOException {
        Map<String, FileId> known = ids.read();
        for (LunFile file : files) {
            FileId served = known.get(file.path().toString());
            if (served != null) {
                action.on(file, served);
            }
        }
    }
}
