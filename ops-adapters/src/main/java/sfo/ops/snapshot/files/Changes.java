package sfo.ops.snapshot.files;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.protocol.control.SnapshotRestore;

/** The differences within a {@link Selection}. They are listed in a file, each directory before its content. */
public final class Changes {
    private static final int BLOCK = 4096;
    private static final int LINK_BUCKETS = 1 << 24;
    /** The inode of the empty directory that a btrfs snapshot has in place of a nested subvolume. */
    private static final long PLACEHOLDER = 2;

    /** @param linked whether the entry must be recreated to get the source's hard links */
    record Change(Path path, boolean inSource, boolean inTarget, boolean linked) {}

    interface Visitor {
        void visit(Change change) throws IOException, HostException;
    }

    final Selection selection;
    final Path list;
    final Cancellation cancellation;

    /** The hashes of the changed inodes that have several links. A hash collision only causes a needless copy. */
    private final BitSet linked;

    private final Set<Path> kept = new TreeSet<>();
    private final Set<Path> changedLuns = new HashSet<>();
    private final List<String> writtenNames = new ArrayList<>();
    private final List<String> deletedNames = new ArrayList<>();
    /** The directories being visited that have no listed change yet. */
    private final List<Path> unlisted = new ArrayList<>();

    private final DataOutputStream out;
    /** Whether the hints may be used and have not been read yet. Reading them can take longer than the whole scan. */
    private boolean hintsPending;

    private Optional<Map<Path, Set<Path>>> hinted = Optional.empty();
    /** The paths from the hints whose hard links are all known and included in the hints. */
    private Set<Path> resolved = Set.of();
    /** Whether a changed file may have hard links that the hints omit, as for a file in a renamed directory. */
    private boolean unresolvedLinks;

    private long entries;
    private long written;
    private long deleted;
    private long sourceBytes;
    private long targetBytes;
    private long writtenBytes;

    private Changes(Selection selection, Path list, DataOutputStream out, BitSet linked, Cancellation cancellation) {
        this.selection = selection;
        this.list = list;
        this.out = out;
        this.linked = linked;
        this.cancellation = cancellation;
    }

    /** @param list a scratch file */
    public static Changes find(Selection selection, Path list, Cancellation cancellation)
            throws IOException, HostException {
        BitSet linked = new BitSet();
        Changes changes = scan(selection, list, linked, true, cancellation);
        // A second pass adds the other links to the changed files.
        if (!linked.isEmpty() && !changes.unresolvedLinks) {
            changes = scan(selection, list, linked, true, cancellation);
        }
        return changes.unresolvedLinks ? scan(selection, list, linked, false, cancellation) : changes;
    }

    private static Changes scan(
            Selection selection, Path list, BitSet linked, boolean useHints, Cancellation cancellation)
            throws IOException, HostException {
        try (var out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(list)))) {
            Changes changes = new Changes(selection, list, out, linked, cancellation);
            Inode wanted = selection.source().find(selection.scope());
            Inode found = selection.target().find(selection.scope());
            if (!wanted.exists()
                    && selection.absent().isPresent()
                    && !selection.absent().get().find(selection.scope()).exists()) {
                // The path was not saved, because it was not going to change.
                return changes;
            }
            changes.hintsPending = useHints && wanted.isDirectory() && found.isDirectory();
            changes.visit(selection.scope(), wanted, found, changes.hintsPending);
            return changes;
        } catch (DirectoryIteratorException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private boolean readHints() throws IOException, HostException {
        if (hintsPending) {
            hintsPending = false;
            hinted = hintsByDirectory();
        }
        return hinted.isPresent();
    }

    private Optional<Map<Path, Set<Path>>> hintsByDirectory() throws IOException, HostException {
        for (Path above : Tree.ancestors(selection.scope())) {
            if (selection.source().find(above).number()
                    != selection.target().find(above).number()) {
                return Optional.empty();
            }
        }
        Optional<Set<Path>> paths = selection.hints().paths();
        if (paths.isEmpty()) {
            return Optional.empty();
        }
        Set<Path> changed = new HashSet<>(paths.get());
        changed.removeIf(path ->
                selection.luns().contains(path) || selection.excluded().stream().anyMatch(path::startsWith));
        Optional<Set<Path>> withLinks = HardLinks.complete(selection, changed, cancellation);
        if (withLinks.isEmpty()) {
            return Optional.empty();
        }
        resolved = withLinks.get();
        Set<Path> all = new HashSet<>(resolved);
        all.addAll(selection.luns());
        Map<Path, Set<Path>> children = new HashMap<>();
        for (Path path : all) {
            for (Path child = path; !child.equals(Tree.TOP); child = Tree.parent(child)) {
                children.computeIfAbsent(Tree.parent(child), any -> new HashSet<>())
                        .add(child);
            }
        }
        return Optional.of(children);
    }

    /** @param unmoved whether the hints cover this path, because none of its ancestors was replaced */
    private void visit(Path path, Inode wanted, Inode found, boolean unmoved) throws IOException, HostException {
        cancellation.check();
        if (selection.excluded().contains(path) || (!wanted.exists() && !found.exists())) {
            return;
        }
        boolean lun = selection.luns().contains(path);
        boolean lacking = lun ? !wanted.isFile() : found.exists() && !wanted.isDirectory();
        if ((lacking && selection.required().contains(path))
                || (selection.clones() && wanted.number() == PLACEHOLDER)) {
            kept.add(path);
        } else if (wanted.isDirectory() && found.isDirectory()) {
            unlisted.add(path);
            if (!isUnchanged(path, wanted, found)) {
                written++;
                listDirectories();
            }
            visitChildren(path, wanted, found, unmoved && wanted.number() == found.number());
            unlisted.remove(path);
        } else if (found.isDirectory()
                && Stream.concat(selection.required().stream(), selection.excluded().stream())
                        .anyMatch(below -> below.startsWith(path))) {
            kept.add(path);
        } else if (!isUnchanged(path, wanted, found) || (!lun && wanted.isLinked() && linked.get(bucket(wanted)))) {
            add(path, wanted, found, !lun && needsLinks(path, wanted, found));
            visitChildren(path, wanted, found, false);
        }
    }

    private boolean isUnchanged(Path path, Inode wanted, Inode found) throws IOException {
        boolean comparable = wanted.mode() == found.mode()
                && (selection.luns().contains(path) || !(wanted.isLinked() || found.isLinked()));
        return selection.isUnchanged(wanted, found)
                || (comparable && selection.hints().isEqual(path));
    }

    /** Whether the file must be recreated to get the source's hard links. A file that is restored on its own keeps its
     * existing links, if they are unchanged.
     */
    private boolean needsLinks(Path path, Inode wanted, Inode found) {
        boolean same = !found.exists()
                || selection.absent().isPresent()
                || (wanted.number() == found.number() && wanted.links() == found.links());
        return (wanted.isLinked() || found.isLinked()) && !(path.equals(selection.scope()) && same);
    }

    private static int bucket(Inode inode) {
        return Math.floorMod(inode.number(), LINK_BUCKETS);
    }

    private void visitChildren(Path directory, Inode wanted, Inode found, boolean unmoved)
            throws IOException, HostException {
        if (unmoved && wanted.equals(found) && readHints()) {
            for (Path child : hinted.orElseThrow().getOrDefault(directory, Set.of())) {
                visit(child, child(selection.source(), wanted, child), child(selection.target(), found, child), true);
            }
            return;
        }
        if (wanted.isDirectory()) {
            try (DirectoryStream<Path> files =
                    Files.newDirectoryStream(selection.source().at(directory))) {
                for (Path file : files) {
                    Path child = directory.resolve(file.getFileName());
                    visit(child, Inode.of(file), child(selection.target(), found, child), unmoved);
                }
            }
        }
        if (found.isDirectory()) {
            Tree surplus =
                    selection.absent().filter(any -> wanted.isDirectory()).orElse(selection.target());
            if (!Files.isDirectory(surplus.at(directory), LinkOption.NOFOLLOW_LINKS)) {
                return;
            }
            try (DirectoryStream<Path> files = Files.newDirectoryStream(surplus.at(directory))) {
                for (Path file : files) {
                    Path child = directory.resolve(file.getFileName());
                    if (!child(selection.source(), wanted, child).exists()) {
                        visit(child, Inode.ABSENT, child(selection.target(), found, child), false);
                    }
                }
            }
        }
    }

    private static Inode child(Tree tree, Inode parent, Path path) throws IOException {
        return parent.isDirectory() ? Inode.of(tree.at(path)) : Inode.ABSENT;
    }

    private void add(Path path, Inode wanted, Inode found, boolean relink) throws IOException, HostException {
        Path file = selection.target().at(path);
        if (found.isFile() && !Files.isWritable(file) && Files.exists(file)) {
            throw new HostException(
                    Tree.TOP.relativize(path) + " is immutable or read-only, so it cannot be restored; see: lsattr");
        }
        listDirectories();
        list(new Change(path, wanted.exists(), found.exists(), relink));
        if (relink) {
            unresolvedLinks |= !readHints() || !resolved.contains(path);
            Stream.of(wanted, found).filter(Inode::isLinked).forEach(inode -> linked.set(bucket(inode)));
        }
        List<String> names = wanted.exists() ? writtenNames : deletedNames;
        if (names.size() < SnapshotRestore.Names.MOST) {
            names.add(Tree.text(path).substring(1).replaceAll("\\p{Cntrl}", "?"));
        }
        if (selection.luns().contains(path)) {
            changedLuns.add(path);
        }
        written += wanted.exists() ? 1 : 0;
        deleted += wanted.exists() ? 0 : 1;
        if (selection.clones() && !relink) {
            return;
        }
        long bytes = bytes(selection.source().at(path), wanted);
        sourceBytes += bytes;
        targetBytes += bytes(file, found);
        writtenBytes += relink || !wanted.isFile()
                ? bytes
                : Math.min(
                        bytes,
                        selection.ranges(path, wanted, found).stream()
                                .mapToLong(range -> range.end() - range.start())
                                .sum());
    }

    private static long bytes(Path file, Inode inode) throws IOException {
        if (!inode.isFile() || inode.size() < 1 << 20) {
            return (inode.size() + BLOCK - 1) / BLOCK * BLOCK;
        }
        try (SparseFile open = SparseFile.reading(file)) {
            return open.dataBytes();
        } catch (NoSuchFileException deletedByAClient) {
            return 0;
        }
    }

    private void listDirectories() throws IOException {
        for (Path directory : unlisted) {
            list(new Change(directory, true, true, false));
        }
        unlisted.clear();
    }

    private void list(Change change) throws IOException {
        byte[] path = Tree.terminated(change.path);
        out.writeInt(path.length);
        out.write(path);
        out.writeBoolean(change.inSource);
        out.writeBoolean(change.inTarget);
        out.writeBoolean(change.linked);
        entries++;
    }

    void forEach(Visitor visitor) throws IOException, HostException {
        try (var in = new DataInputStream(new BufferedInputStream(Files.newInputStream(list)))) {
            for (long entry = 0; entry < entries; entry++) {
                cancellation.check();
                visitor.visit(new Change(
                        Tree.path(in.readNBytes(in.readInt())), in.readBoolean(), in.readBoolean(), in.readBoolean()));
            }
        }
    }

    long entries() {
        return entries;
    }

    /** The first paths that are written and deleted. Directories that only change their attributes are left out. */
    public SnapshotRestore.Names names() {
        return new SnapshotRestore.Names(
                writtenNames.stream().sorted().toList(),
                deletedNames.stream().sorted().toList());
    }

    public Set<Path> changedLuns() {
        return changedLuns;
    }

    public long written() {
        return written;
    }

    public long deleted() {
        return deleted;
    }

    public Set<Path> kept() {
        return kept;
    }

    /** How much the target's used space grows if the replaced data is freed. */
    public long growth() {
        return Math.max(0, sourceBytes - targetBytes);
    }

    /** The space that a copy of the replaced files needs. */
    public long replacedBytes() {
        return targetBytes;
    }

    /** The space that the target needs if a snapshot keeps the replaced data. */
    public long writtenBytes() {
        return writtenBytes;
    }
}
