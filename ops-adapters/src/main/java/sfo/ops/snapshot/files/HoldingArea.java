package sfo.ops.snapshot.files;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Native;
import sfo.ops.path.Held;

/**
 * Where files are out of the clients' reach until they are deleted or put back. It is {@code .sfo/withdrawn} in the
 * file's own subvolume or dataset, so a file keeps its inode. It repeats the file's directories, so putting files back
 * after a crash needs no log.
 */
public final class HoldingArea implements AutoCloseable {
    static final String DIRECTORY = ".sfo/withdrawn";

    private static final String FILES = "files";
    /** In the volume's own area: a symbolic link that names each nested subvolume or dataset with an area. */
    private static final String NESTED = "nested";

    private static final String KEPT = ".sfo-kept-";
    /** Characters of up to four bytes that leave room for the suffix in a name of 255 bytes. */
    private static final int LONGEST_KEPT_NAME = 58;

    private static final int NAME_MAX = 255;

    private final Tree live;
    private final Map<Path, Held> areas = new HashMap<>();

    /** @param live a view in which the kernel follows no symbolic link */
    public HoldingArea(Tree live) {
        this.live = live;
    }

    /** Whether files may have to be put back. */
    public static boolean exists(Path volume) {
        return Files.exists(volume.resolve(DIRECTORY), NOFOLLOW_LINKS);
    }

    /** The top of the subvolume or dataset that has the path's nearest existing parent. */
    public static Path top(Tree live, Path path) throws IOException {
        Path top = Tree.parent(path);
        while (!top.equals(Tree.TOP) && !live.find(top).isDirectory()) {
            top = Tree.parent(top);
        }
        Object device = Files.getAttribute(live.at(top), "unix:dev");
        while (!top.equals(Tree.TOP) && device.equals(Files.getAttribute(live.at(Tree.parent(top)), "unix:dev"))) {
            top = Tree.parent(top);
        }
        return top;
    }

    /** The tops of the nested subvolumes and datasets that have an area. */
    public static Set<Path> nested(Path volume) throws IOException {
        Set<Path> tops = new TreeSet<>();
        for (Path link : entries(volume.resolve(DIRECTORY).resolve(NESTED))) {
            tops.add(Files.readSymbolicLink(link));
        }
        return tops;
    }

    /** An unused name in the area, from which {@link #putBack} takes a file to this path. */
    Path placeFor(Path path) throws IOException {
        Path top = top(live, path);
        Path at = Files.createDirectories(area(top).resolve(FILES));
        for (Path above : Tree.ancestors(path)) {
            if (above.startsWith(top) && !above.equals(top)) {
                at = at.resolve(above.getFileName());
                if (!Files.isDirectory(at, NOFOLLOW_LINKS)) {
                    Files.createDirectory(at);
                    // If a client removes the emptied directory, this one takes its place.
                    if (Native.isAvailable() && live.find(above).isDirectory()) {
                        Metadata.read(live.at(above), true).applyTo(at);
                    }
                }
            }
        }
        return unused(at.resolve(path.getFileName()));
    }

    private Path area(Path top) throws IOException {
        Held area = areas.get(top);
        if (area == null) {
            if (!top.equals(Tree.TOP)) {
                Path links = Files.createDirectories(area(Tree.TOP).resolve(NESTED));
                Files.createSymbolicLink(links.resolve(UUID.randomUUID().toString()), top);
                Durable.sync(links);
            }
            area = holdPrivate(live.at(top), DIRECTORY);
            areas.put(top, area);
        }
        return area.path();
    }

    /** Creates one of the agent's directories. A client who can write to {@code top} may have got there first. */
    public static Held holdPrivate(Path top, String directory) throws IOException {
        Held held = Held.exactly(top, Path.of(directory), Tree::createPrivateDirectory);
        if (!Held.isOurs(held.path().resolve(".")) || !Held.isOurs(held.path().resolve(".."))) {
            held.close();
            throw new IOException(top.resolve(directory) + ": expected root as its owner and as that of its parent");
        }
        return held;
    }

    /**
     * Moves everything back, and removes the area. A file whose path is taken becomes {@code NAME.sfo-kept-N}.
     *
     * @return the paths that the files have now
     */
    public List<Path> putBack() throws IOException {
        List<Path> placed = new ArrayList<>();
        if (exists(live.root())) {
            for (Path top : nested(live.root())) {
                if (live.find(top.resolve(DIRECTORY)).isDirectory()) {
                    empty(top, placed);
                }
            }
            empty(Tree.TOP, placed);
        }
        return placed;
    }

    private void empty(Path top, List<Path> placed) throws IOException {
        Path area = area(top);
        for (Path entry : entries(area.resolve(FILES))) {
            if (prune(entry)) {
                merge(entry, top.resolve(entry.getFileName()), placed);
            }
        }
        for (Path link : entries(area.resolve(NESTED))) {
            Files.delete(link);
        }
        Files.deleteIfExists(area.resolve(NESTED));
        Files.deleteIfExists(area.resolve(FILES));
        Path records = Tree.parent(live.at(top).resolve(DIRECTORY));
        Files.delete(live.at(top).resolve(DIRECTORY));
        // Without this flush, a failover could put back files that were deleted.
        Durable.sync(records.resolve("."));
        try {
            Files.delete(records);
        } catch (DirectoryNotEmptyException hasOtherRecords) {
            // Only a nested subvolume or dataset may have none.
        }
    }

    /** Removes the directories that hold no file. Returns whether the entry remains. */
    private static boolean prune(Path entry) throws IOException {
        boolean remains = !Files.isDirectory(entry, NOFOLLOW_LINKS);
        for (Path child : entries(entry)) {
            remains |= prune(child);
        }
        if (!remains) {
            Files.delete(entry);
        }
        return remains;
    }

    private void merge(Path entry, Path path, List<Path> placed) throws IOException {
        boolean directory = Files.isDirectory(entry, NOFOLLOW_LINKS);
        if (directory && Files.isDirectory(live.at(path), NOFOLLOW_LINKS)) {
            for (Path child : entries(entry)) {
                merge(child, path.resolve(child.getFileName()), placed);
            }
            Files.delete(entry);
            return;
        }
        Path to = unused(live.at(path));
        try {
            // Neither call can replace a file that a client has just created.
            if (directory) {
                Files.move(entry, to, StandardCopyOption.ATOMIC_MOVE);
            } else {
                Files.createLink(to, entry);
            }
        } catch (FileAlreadyExistsException takenMeanwhile) {
            merge(entry, path, placed);
            return;
        }
        Durable.sync(Tree.parent(to).resolve("."));
        Files.deleteIfExists(entry);
        placed.add(path.resolveSibling(to.getFileName()));
    }

    private static Path unused(Path file) {
        String name = String.valueOf(file.getFileName());
        Path free = file;
        for (int number = 1; Files.exists(free, NOFOLLOW_LINKS); number++) {
            free = file.resolveSibling(shortened(name, KEPT + number) + KEPT + number);
        }
        return free;
    }

    private static String shortened(String text, String suffix) {
        return text.getBytes(StandardCharsets.UTF_8).length + suffix.length() <= NAME_MAX
                ? text
                : text.substring(0, text.offsetByCodePoints(0, LONGEST_KEPT_NAME));
    }

    private static List<Path> entries(Path directory) throws IOException {
        if (!Files.isDirectory(directory, NOFOLLOW_LINKS)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.toList();
        }
    }

    /** Puts nothing back. */
    @Override
    public void close() {
        areas.values().forEach(Held::close);
        areas.clear();
    }
}
