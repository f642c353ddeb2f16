package sfo.ops.snapshot.files;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Native;
import sfo.ops.exec.Poll;
import sfo.ops.exec.ProcFs;
import sfo.ops.libc.Libc;
import sfo.ops.libc.RawLibc;
import sfo.ops.volume.fs.FileId;

/**
 * Deletes and replaces files that clients may be using. Writes to a deleted file succeed and are lost, so a file is
 * deleted only under a {@link Lease}, and only if the caller has a copy of that version. Any other file stays in the
 * {@link HoldingArea} until {@link #putBack}.
 */
public final class Removal implements AutoCloseable {
    private static final int RENAME_EXCHANGE = 2;
    /** Longer than NFS-Ganesha keeps an idle file open. */
    private static final Duration LONGEST_RESCUE = Duration.ofSeconds(30);

    /** A regular file at one moment. The change time ignores what this removal has done to the file. */
    public record Version(Object key, long size, Metadata metadata, Instant changed) {
        private Version changedAt(Instant time) {
            return new Version(key, size, metadata, time);
        }
    }

    private record Withdrawn(Path file, Version expected) {}

    private final Tree live;
    private final HoldingArea area;
    private final Map<Path, Withdrawn> withdrawn = new HashMap<>();
    /** The earlier change time of each version that a rename, or the deletion of another link, has produced. */
    private final Map<Version, Instant> ownChanges = new HashMap<>();

    /** @param live a view in which the kernel follows no symbolic link */
    public Removal(Tree live) {
        this.live = live;
        this.area = new HoldingArea(live);
    }

    /** The version of a regular file that nothing has open. */
    public Optional<Version> closed(Path path) throws IOException {
        Optional<Lease> lease = leaseAt(path);
        if (lease.isEmpty()) {
            return Optional.empty();
        }
        try (Lease held = lease.get()) {
            return version(live.at(path), held);
        }
    }

    private Optional<Lease> leaseAt(Path path) throws IOException {
        return live.find(path).isFile() ? lease(live.at(path)) : Optional.empty();
    }

    private static Optional<Lease> lease(Path file) throws IOException {
        try {
            return Inode.of(file).isFile() ? Lease.on(file) : Optional.empty();
        } catch (NoSuchFileException removedByAClient) {
            return Optional.empty();
        }
    }

    private Optional<Version> version(Path file, Lease lease) throws IOException {
        Object key = Files.getAttribute(lease.path(), "fileKey");
        return stat(file)
                .filter(found -> found.key.equals(key) && found.metadata.isFile())
                .map(found -> found.changedAt(ownChanges.getOrDefault(found, found.changed)));
    }

    private static Optional<Version> stat(Path file) throws IOException {
        try {
            Metadata metadata = Metadata.read(file, Native.isAvailable());
            Map<String, Object> unix = Files.readAttributes(file, "unix:fileKey,size,ctime", NOFOLLOW_LINKS);
            return Optional.of(new Version(
                    Objects.requireNonNull(unix.get("fileKey")),
                    (long) Objects.requireNonNull(unix.get("size")),
                    metadata,
                    ((FileTime) Objects.requireNonNull(unix.get("ctime"))).toInstant()));
        } catch (NoSuchFileException removedByAClient) {
            return Optional.empty();
        }
    }

    /** Moves a file out of reach, for {@link #discard}. Leaves it alone if it is open or is not that version. */
    public boolean withdraw(Path path, Version expected) throws IOException {
        return moveIfSaved(path, expected::equals, () -> keep(path));
    }

    private interface Move {
        /** Returns the file's place in the holding area. */
        Optional<Path> run() throws IOException;
    }

    /** Keeps the lease during the move, because the move hides any other change of the file's change time. */
    private boolean moveIfSaved(Path path, Predicate<Version> saved, Move move) throws IOException {
        Optional<Lease> lease = leaseAt(path);
        if (lease.isEmpty()) {
            return false;
        }
        try (Lease held = lease.get()) {
            Optional<Version> before = version(live.at(path), held).filter(saved);
            Optional<Path> file = before.isPresent() ? move.run() : Optional.empty();
            Optional<Version> after = file.isPresent() ? stat(file.get()) : Optional.empty();
            if (after.isPresent() && held.isIntact()) {
                Version expected = before.orElseThrow();
                ownChanges.put(expected.changedAt(after.get().changed), expected.changed);
                withdrawn.put(path, new Withdrawn(file.orElseThrow(), expected));
            }
            return file.isPresent();
        }
    }

    /** Moves whatever is at the path out of the way, until {@link #putBack}. */
    Optional<Path> keep(Path path) throws IOException {
        try {
            return Optional.of(Files.move(live.at(path), area.placeFor(path), StandardCopyOption.ATOMIC_MOVE));
        } catch (NoSuchFileException removedByAClient) {
            return Optional.empty();
        }
    }

    /**
     * Swaps a file for another. The former one is kept unless it is closed and {@code saved}; see {@link #discard}. If the
     * file system cannot swap them, the path is only vacated, and the replacement stays where it is.
     */
    public void replace(Path path, Path replacement, Predicate<Version> saved) throws IOException {
        if (!moveIfSaved(path, saved, () -> swap(path, replacement))) {
            swap(path, replacement);
        }
    }

    private Optional<Path> swap(Path path, Path replacement) throws IOException {
        Path file = Files.move(replacement, area.placeFor(path), StandardCopyOption.ATOMIC_MOVE);
        byte[] inUse = Tree.terminated(live.at(path));
        if (Native.isAvailable()
                && RawLibc.renameat2(Libc.AT_FDCWD, Tree.terminated(file), Libc.AT_FDCWD, inUse, RENAME_EXCHANGE)
                        == 0) {
            return Optional.of(file);
        }
        Files.move(file, replacement, StandardCopyOption.ATOMIC_MOVE);
        return keep(path);
    }

    /** Deletes the withdrawn files that are still closed and unchanged, and returns their paths. */
    public Set<Path> discard() throws IOException, HostException {
        Set<Object> referenced = withdrawn.isEmpty() ? Set.of() : referenced();
        Set<Path> deleted = new HashSet<>();
        for (Map.Entry<Path, Withdrawn> entry : withdrawn.entrySet()) {
            Version expected = entry.getValue().expected;
            if (!referenced.contains(expected.key) && unlink(entry.getKey(), entry.getValue().file, expected::equals)) {
                deleted.add(entry.getKey());
            }
        }
        withdrawn.clear();
        return deleted;
    }

    /**
     * The withdrawn files for which a process has a descriptor. A lease overlooks {@code O_PATH}, which Samba uses for
     * streams, and just before it opens a file.
     */
    private static Set<Object> referenced() throws HostException {
        Set<Object> keys = new HashSet<>();
        if (Native.isAvailable()) {
            ProcFs.processes(process -> {
                try (Stream<Path> descriptors = Files.list(process.resolve("fd"))) {
                    descriptors
                            .filter(link -> ProcFs.target(link).toString().contains("/" + HoldingArea.DIRECTORY + "/"))
                            .forEach(link -> key(link).ifPresent(keys::add));
                    return false;
                } catch (IOException | UncheckedIOException exited) {
                    return false;
                }
            });
        }
        return keys;
    }

    private static Optional<Object> key(Path descriptor) {
        try {
            return Optional.of(Files.getAttribute(descriptor, "fileKey"));
        } catch (IOException closedMeanwhile) {
            return Optional.empty();
        }
    }

    /**
     * Deletes a file or a whole directory that no server offers to clients now. Keeps each file that is open or is not
     * {@code saved}.
     */
    void delete(Path path, Predicate<Version> saved, Cancellation cancellation) throws IOException, HostException {
        cancellation.check();
        Path file = live.at(path);
        Inode found = Inode.of(file);
        if (found.isDirectory()) {
            try (DirectoryStream<Path> children = Files.newDirectoryStream(file)) {
                for (Path child : children) {
                    if (!child.endsWith(".sfo") || !HoldingArea.exists(file)) {
                        delete(path.resolve(child.getFileName()), saved, cancellation);
                    }
                }
            }
            if (HoldingArea.nested(live.root()).stream().noneMatch(top -> top.startsWith(path))) {
                Files.delete(file);
            }
        } else if (!found.isFile()) {
            Files.deleteIfExists(file);
        } else if (!unlink(path, file, saved)) {
            keep(path);
        }
    }

    private boolean unlink(Path path, Path file, Predicate<Version> saved) throws IOException, HostException {
        Optional<Lease> lease = lease(file);
        if (lease.isEmpty()) {
            return false;
        }
        Version version;
        Optional<FileId> id;
        try (Lease held = lease.get()) {
            id = Native.isAvailable() ? FileId.of(held.path()) : Optional.empty();
            Optional<Version> found = version(file, held).filter(saved);
            if (found.isEmpty() || !held.isIntact()) {
                return false;
            }
            version = found.get();
            boolean linked = Inode.of(file).isLinked();
            Files.delete(file);
            if (linked && id.isPresent()) {
                Instant now = ((FileTime) Files.getAttribute(held.path(), "unix:ctime")).toInstant();
                ownChanges.put(version.changedAt(now), version.changed);
                return true;
            }
        }
        return id.isEmpty() || !rescue(path, id.get(), version);
    }

    /**
     * An NFS server opens files by handle, so it can begin to open one just as it is deleted. The inode then lives on,
     * but Linux cannot link it again. So it is copied into the holding area when the write has arrived.
     *
     * @return whether there is such a copy
     */
    private boolean rescue(Path path, FileId id, Version deleted) throws IOException, HostException {
        Call patience = Call.within(LONGEST_RESCUE);
        Path top = live.at(HoldingArea.top(live, path));
        for (Optional<FileId.Open> late = id.open(top); late.isPresent(); late = id.open(top)) {
            try (FileId.Open file = late.get()) {
                Poll.QUICKLY.pause();
                boolean closed = Lease.take(file.descriptor());
                FileTime modified = Files.getLastModifiedTime(file.path());
                boolean written = !modified.toInstant().equals(deleted.metadata.modified())
                        || Files.size(file.path()) != deleted.size;
                if ((closed && written) || patience.left().isZero()) {
                    Path copy = Files.copy(file.path(), area.placeFor(path));
                    deleted.metadata.applyTo(copy);
                    Durable.sync(Files.setLastModifiedTime(copy, modified));
                    if (!closed) {
                        throw new HostException(Tree.TOP.relativize(path)
                                + " was opened just as it was deleted, and is still open. A copy is put back, but"
                                + " receives no further writes; open the file again on its client");
                    }
                    return true;
                }
            }
        }
        return false;
    }

    /** See {@link HoldingArea#putBack}. */
    public List<Path> putBack() throws IOException {
        try {
            return area.putBack();
        } finally {
            area.close();
        }
    }

    /** Puts nothing back. */
    @Override
    public void close() {
        area.close();
    }
}
