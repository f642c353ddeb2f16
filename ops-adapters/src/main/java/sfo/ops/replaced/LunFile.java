package sfo.ops.replaced;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.iscsi.AllocatedFiles;
import sfo.ops.path.Held;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.fs.FileId;

/**
 * A LUN's file and its hard links in {@code .sfo/luns}. If the file is replaced or deleted, the link keeps the served
 * data on the volume and its replica. The link's name identifies the inode, so the real link can be told from a copy
 * that was restored from a backup.
 *
 * @param mount the top of the volume
 * @param root the top of the volume, or of the nested subvolume or dataset that contains the file
 */
record LunFile(Path mount, Path root, Path path) {
    private static final Logger LOG = LoggerFactory.getLogger(LunFile.class);
    private static final String LINKS = ".sfo/luns";
    /**
     * How long to keep a copy of a link that a backup tool has restored. A tool that preserves hard links needs that
     * copy later, to create the LUN's file as a link to it.
     */
    private static final Duration LONGEST_RESTORE = Duration.ofDays(1);

    static LunFile of(Path mount, String file) throws IOException {
        Path path = mount.resolve(file).normalize();
        Path root = mount;
        for (int depth = 1; depth < path.getNameCount() - mount.getNameCount(); depth++) {
            Path below = mount.resolve(mount.relativize(path).subpath(0, depth));
            if (AllocatedFiles.isMounted(below) && !isRedirected(mount, below.resolve(LINKS))) {
                root = below;
            }
        }
        return new LunFile(mount, root, path);
    }

    /** Whether the path leads through a client's symbolic link, so that the file there must not be served. */
    boolean isRedirected() {
        return isRedirected(mount, path);
    }

    private static boolean isRedirected(Path mount, Path path) {
        return Held.fault(mount, mount.relativize(path).toString()).isPresent();
    }

    /** Clients may be able to change every directory above the file. */
    private Held parentOf(Path file) throws IOException {
        return Held.open(mount, mount.relativize(file.resolveSibling("")).toString());
    }

    Path links() {
        return root.resolve(LINKS);
    }

    /**
     * Where a file that replaced the LUN's file is moved when the original is put back. It stays there until the
     * operator chooses which version to use.
     */
    Path restored() {
        return Path.of(path + ".sfo-restored");
    }

    String prefix() {
        return UUID.nameUUIDFromBytes(root.relativize(path).toString().getBytes(StandardCharsets.UTF_8)) + "@";
    }

    private String prefix(FileId id) {
        return prefix() + id.inode() + "-" + Integer.toHexString(id.handle().hashCode()) + ".";
    }

    /** The path that {@code /proc} shows for the file after it was deleted. */
    Path deleted() {
        return Path.of(path + " (deleted)");
    }

    private List<Path> entries() throws HostException {
        String prefix = links() + "/" + prefix();
        return RunFiles.list(links()).stream()
                .filter(entry -> entry.toString().startsWith(prefix))
                .sorted()
                .toList();
    }

    Optional<Path> linkTo(FileId served) throws HostException, IOException {
        for (Path entry : entries()) {
            if (served.isAt(entry)) {
                return Optional.of(entry);
            }
        }
        return Optional.empty();
    }

    Path newLink(FileId served) throws HostException {
        if (!Files.isDirectory(links())) {
            RunFiles.folder(root.resolve(".sfo"), "rwx------");
            RunFiles.folder(links(), "rwx------");
        }
        return links().resolve(prefix(served) + UUID.randomUUID());
    }

    /**
     * The file that was served when the volume was last mounted. It is known only if the server stopped uncleanly and
     * left its link behind.
     */
    Optional<FileId> lastServed() throws HostException, IOException {
        TreeMap<FileTime, Path> byTime = new TreeMap<>();
        for (Path entry : entries()) {
            Optional<FileId> id = FileId.of(entry);
            if (id.isPresent() && entry.toString().contains(prefix(id.get()))) {
                return id;
            }
            byTime.put(Files.getLastModifiedTime(entry), entry);
        }
        // Snapshot replication changes inode numbers, so no link matched. Use the most recently written file.
        return byTime.isEmpty() || (Files.exists(path) && byTime.lastKey().equals(Files.getLastModifiedTime(path)))
                ? Optional.empty()
                : FileId.of(byTime.lastEntry().getValue());
    }

    /**
     * Puts the served file back at its path. A file that replaced it is moved to {@link #restored}. A client's link or
     * file in the place of a parent directory is renamed.
     */
    void reinstate(Path link) throws IOException {
        Path parent = mount.relativize(path.resolveSibling(""));
        try (Held directory = Held.exactly(
                mount,
                isRedirected(mount, path.resolveSibling("")) ? parent : Held.resolve(mount, parent.toString()),
                LunFile::makeDirectory)) {
            Path file = directory.path().resolve(path.getFileName());
            Path restored = directory.path().resolve(restored().getFileName());
            if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
                setAside(restored());
                Files.move(file, restored);
            }
            Files.createLink(file, link);
        }
        sync();
        LOG.warn(
                "{} was replaced or removed while it was served. The original is back; any replacement is now {}",
                path,
                restored());
    }

    private static void makeDirectory(Path entry) throws IOException {
        if (!Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
            if (Files.exists(entry, LinkOption.NOFOLLOW_LINKS)) {
                Files.move(entry, unused(entry));
            }
            Files.createDirectory(entry);
        }
    }

    /**
     * Renames a version of the LUN's file that is not being served to {@code FILE.unused-N}. Returns the new path,
     * or empty if that version does not exist.
     */
    Optional<Path> setAside(Path version) throws IOException {
        return Files.exists(version, LinkOption.NOFOLLOW_LINKS)
                ? Optional.of(rename(version, unused(path)))
                : Optional.empty();
    }

    /** Renames a version of the LUN's file within its directory, and returns the new path. */
    Path rename(Path version, Path to) throws IOException {
        try (Held directory = parentOf(path)) {
            Files.move(
                    directory.path().resolve(version.getFileName()),
                    directory.path().resolve(to.getFileName()));
        }
        return to;
    }

    private static Path unused(Path path) {
        return Stream.iterate(1, number -> number + 1)
                .map(number -> Path.of(path + ".unused-" + number))
                .filter(name -> !Files.exists(name, LinkOption.NOFOLLOW_LINKS))
                .findFirst()
                .orElseThrow();
    }

    void sync() throws IOException {
        try (Held directory = parentOf(path)) {
            Durable.sync(directory.path().resolve("."));
        }
    }

    /** Removes an entry of {@link #links}. */
    void removeLink(Path entry) throws IOException {
        try (Held directory = parentOf(entry)) {
            Files.deleteIfExists(directory.path().resolve(entry.getFileName()));
        }
    }

    /** Removes the links and their restored copies. */
    void unlink() throws HostException, IOException {
        for (Path entry : entries()) {
            removeLink(entry);
        }
    }

    void removeOldCopies(FileId served) throws HostException, IOException {
        Instant limit = Instant.now().minus(LONGEST_RESTORE);
        for (Path entry : entries()) {
            if (!served.isAt(entry)
                    && ((FileTime) Files.getAttribute(entry, "unix:ctime"))
                            .toInstant()
                            .isBefore(limit)) {
                removeLink(entry);
            }
        }
    }
}
