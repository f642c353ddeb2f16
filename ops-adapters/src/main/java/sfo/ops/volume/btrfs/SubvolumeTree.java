package sfo.ops.volume.btrfs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.path.Held;
import sfo.ops.volume.snapshot.SnapshotVolume;

/**
 * A btrfs subvolume with the subvolumes nested in it. A plain snapshot has only an empty directory in place of each
 * nested subvolume.
 */
public record SubvolumeTree(Exec exec, Path root) {
    /** The inode number of every subvolume's root, and of nothing else. */
    public static final Long ROOT = 256L;

    /** The name of a snapshot while it is being assembled. */
    public static final String UNFINISHED = ".unfinished";

    /** In a snapshot, the file that lists its {@link #children}, each with a final zero. It exists only if there are some. */
    public static final String CHILDREN = ".sfo/nested-subvolumes";

    private static final int MOST_THREADS = 64;
    private static final int ATTEMPTS = 3;

    private static final Pattern ENTRY_END = Pattern.compile("\n(?=ID \\d+ gen |\\z)");
    private static final Pattern ENTRY =
            Pattern.compile("ID (\\d+) gen \\d+ parent (\\d+) top level \\d+ path (.+)", Pattern.DOTALL);
    private static final Long PLACEHOLDER = 2L;

    /** Relative paths of the nested subvolumes, parents first, without the agent's own. */
    public List<String> children(Call call) throws HostException {
        return descendants(call).stream()
                .filter(path -> !(path + "/").startsWith(SnapshotVolume.FOLDER + "/") && !path.startsWith(".sfo/"))
                .toList();
    }

    private List<String> descendants(Call call) throws HostException {
        // This lists the whole file system. The paths of descendants are relative to the given subvolume.
        String listing = exec.need(call, "btrfs", "subvolume", "list", "-p", root.toString());
        Map<String, Map<String, String>> byParent = new HashMap<>();
        for (String line :
                ENTRY_END.splitAsStream(listing).filter(each -> !each.isEmpty()).toList()) {
            Matcher entry = ENTRY.matcher(line);
            if (!entry.matches()) {
                throw new HostException(
                        "btrfs subvolume list printed \"" + line + "\"; expected an ID, a parent and a path");
            }
            byParent.computeIfAbsent(entry.group(2), parent -> new HashMap<>()).put(entry.group(1), entry.group(3));
        }
        List<String> ids = new ArrayList<>();
        ids.add(exec.need(call, "btrfs", "inspect-internal", "rootid", root.toString())
                .strip());
        List<String> paths = new ArrayList<>();
        for (int next = 0; next < ids.size(); next++) {
            Map<String, String> children = byParent.getOrDefault(ids.get(next), Map.of());
            ids.addAll(children.keySet());
            paths.addAll(children.values());
        }
        return paths.stream().sorted().toList();
    }

    /** Takes a read-only snapshot of the whole tree. It appears at {@code target} only when it is complete. */
    public void snapshot(Path target, Call call) throws HostException {
        if (Files.exists(target)) {
            throw new HostException("snapshot " + target + " already exists");
        }
        SubvolumeTree staging = new SubvolumeTree(exec, target.resolveSibling(UNFINISHED));
        SubvolumeTree parts = new SubvolumeTree(exec, target.resolveSibling(UNFINISHED + "-parts"));
        List<String> children = children(call);
        for (int attempt = 1; attempt <= ATTEMPTS; attempt++) {
            staging.deleteIfExists(call);
            parts.deleteIfExists(call);
            List<String> expected = children;
            if (expected.isEmpty()) {
                exec.need(call, "btrfs", "subvolume", "snapshot", "-r", root.toString(), staging.root.toString());
            } else {
                snapshotParts(expected, staging.root, parts.root);
            }
            // A subvolume that has appeared or moved meanwhile would be an empty directory in the snapshot.
            children = children(call);
            if (children.equals(expected)) {
                if (!children.isEmpty()) {
                    Io.TYPED.run("cannot assemble " + target, () -> staging.graft(expected, parts.root));
                    staging.setReadOnly(children, true);
                    parts.delete(call);
                }
                staging.renameTo(target);
                return;
            }
        }
        throw new HostException("the subvolumes in " + root + " kept changing during the snapshot. Run the job again.");
    }

    /**
     * Each snapshot waits for a commit, and locks its directory meanwhile. Taken together, each in a directory of its
     * own, they share a few commits, and so are of almost the same moment.
     */
    private void snapshotParts(List<String> children, Path top, Path parts) throws HostException {
        Map<String, Path> targets = new HashMap<>(Map.of("", top));
        Io.TYPED.run("cannot create " + parts, () -> {
            BtrfsHandle.createSubvolume(parts);
            for (int index = 0; index < children.size(); index++) {
                Files.createDirectory(part(parts, index).resolveSibling(""));
                targets.put(children.get(index), part(parts, index));
            }
            // Otherwise each snapshot would first wait for its own files.
            Durable.syncFileSystem(root);
        });
        concurrently(children, (path, subvolume) -> {
            Path target = Objects.requireNonNull(targets.get(path));
            subvolume.snapshot(target);
            // In a full folder's snapshot, not even a flag could be changed.
            try (BtrfsHandle snapshot = new BtrfsHandle(target)) {
                snapshot.limit(0);
            }
        });
    }

    private static Path part(Path parts, int index) {
        return parts.resolve(index + "/part");
    }

    /** Moves the children's snapshots into the places of their empty directories. */
    private void graft(List<String> children, Path parts) throws IOException {
        for (int index = 0; index < children.size(); index++) {
            Path child = Path.of(children.get(index));
            try (Held parent = Held.exactly(root, child.resolveSibling(""), entry -> {})) {
                Path placeholder = parent.path().resolve(child.getFileName());
                if (!PLACEHOLDER.equals(Files.getAttribute(placeholder, "unix:ino", LinkOption.NOFOLLOW_LINKS))) {
                    throw new IOException("subvolume " + child + " was moved meanwhile. Run the job again.");
                }
                FileTime modified = Files.getLastModifiedTime(parent.path());
                Files.delete(placeholder);
                Files.move(part(parts, index), placeholder, StandardCopyOption.ATOMIC_MOVE);
                Files.setLastModifiedTime(parent.path(), modified);
            }
        }
        Files.createDirectories(root.resolve(CHILDREN).resolveSibling(""));
        Files.writeString(root.resolve(CHILDREN), String.join("\0", children) + "\0");
    }

    private interface Request {
        void on(String path, BtrfsHandle subvolume) throws IOException;
    }

    /** Makes the request of this subvolume and of these children. */
    private void concurrently(List<String> children, Request request) throws HostException {
        List<Callable<String>> tasks = Stream.concat(Stream.of(""), children.stream())
                .<Callable<String>>map(path -> () -> {
                    // A client may have put a symbolic link in the place of a directory above the child.
                    try (Held held = Held.exactly(root, Path.of(path), entry -> {});
                            BtrfsHandle subvolume = new BtrfsHandle(held.path())) {
                        request.on(path, subvolume);
                    }
                    return path;
                })
                .toList();
        try (ExecutorService threads = Executors.newFixedThreadPool(Math.min(tasks.size(), MOST_THREADS))) {
            for (Future<String> task : threads.invokeAll(tasks)) {
                task.get();
            }
        } catch (ExecutionException e) {
            throw new HostException("cannot work on the subvolumes in " + root + ": " + e.getCause(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted while working on the subvolumes in " + root, e);
        }
    }

    /** Applies to this subvolume and to these children. */
    public void setReadOnly(List<String> children, boolean readOnly) throws HostException {
        concurrently(children, (path, subvolume) -> subvolume.setReadOnly(readOnly));
    }

    /** @param target in the same directory, because a read-only subvolume cannot leave that */
    public void renameTo(Path target) throws HostException {
        Io.TYPED.run("cannot rename " + root, () -> Files.move(root, target, StandardCopyOption.ATOMIC_MOVE));
    }

    public void deleteIfExists(Call call) throws HostException {
        if (Files.exists(root)) {
            delete(call);
        }
    }

    /** Deletes a snapshot with the snapshots nested in it. */
    public void delete(Call call) throws HostException {
        // Refuse a plain directory, for which btrfs would list the descendants of the enclosing subvolume.
        if (!exec.need(call, "stat", "--printf=%i", root.toString()).equals(ROOT.toString())) {
            throw new HostException("cannot delete snapshot " + root + ": it is not a subvolume");
        }
        List<String> children = descendants(call);
        if (!children.isEmpty()) {
            setReadOnly(parentsAmong(children), false);
        }
        List<String> command = new ArrayList<>(List.of("btrfs", "subvolume", "delete"));
        children.reversed().forEach(child -> command.add(root + "/" + child));
        command.add(root.toString());
        exec.need(call, command, "");
    }

    /** The children that have children of their own. */
    public static List<String> parentsAmong(List<String> children) {
        return children.stream()
                .filter(child -> children.stream().anyMatch(other -> other.startsWith(child + "/")))
                .toList();
    }
}
