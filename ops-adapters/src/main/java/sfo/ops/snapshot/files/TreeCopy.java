package sfo.ops.snapshot.files;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.btrfs.BtrfsHandle;

/**
 * Carries out {@link Changes}. rsync creates files and hard links, and sets the attributes of those and of directories.
 * rsync cannot clone a file or copy selected ranges, so this class completes such files before it runs rsync.
 * Repeating an interrupted copy is safe.
 *
 * @param owners whether to copy owners, ACLs and extended attributes
 * @param limited the directories of the target that have a quota, and so are created as subvolumes
 */
public record TreeCopy(Exec exec, boolean owners, Predicate<Path> limited, Call call) {
    private static final int LONGEST_ERROR = 400;
    private static final int REPORT_EVERY = 1000;

    /** Tells which versions of the target's files may be deleted or overwritten. */
    public interface Saved {
        boolean test(Removal.Version version, boolean overwritten);
    }

    /**
     * Makes the target equal to the source. A file that is open or not {@code saved} is moved to the
     * {@link HoldingArea}. LUN files are exempt, because they must keep their inodes.
     */
    public void apply(Changes changes, Optional<SavedLinks> links, Saved saved) throws IOException, HostException {
        try (Removal removal = new Removal(changes.selection.target())) {
            apply(changes, links, saved, removal);
        }
    }

    private void apply(Changes changes, Optional<SavedLinks> links, Saved saved, Removal removal)
            throws IOException, HostException {
        Selection selection = changes.selection;
        // Deletions come first, to free their space.
        changes.forEach(change -> {
            Inode found = change.inTarget() ? selection.target().find(change.path()) : Inode.ABSENT;
            Inode wanted = change.inSource() ? Inode.of(selection.source().at(change.path())) : Inode.ABSENT;
            boolean stays =
                    found.isDirectory() ? wanted.isDirectory() : found.isFile() && wanted.isFile() && !change.linked();
            if (found.exists() && !stays) {
                removal.delete(change.path(), version -> saved.test(version, wanted.isFile()), changes.cancellation);
            }
        });
        copy(changes, selection, change -> {
            Path path = change.path();
            if (change.inSource()
                    && !selection.luns().contains(path)
                    && Inode.of(selection.target().at(path)).isFile()
                    && removal.closed(path)
                            .filter(version -> saved.test(version, true))
                            .isEmpty()) {
                removal.keep(path);
            }
            return change.inSource() && !(links.isPresent() && links.get().link(selection.target(), path));
        });
    }

    /**
     * Saves the files that {@link #apply} would replace in {@code files}. Records the paths that it would create in
     * {@code absent}; see {@link Selection#absent}.
     */
    public void save(Changes changes, Tree files, Tree absent) throws IOException, HostException {
        Tree live = changes.selection.target();
        Files.createDirectories(files.root());
        Files.createDirectories(absent.root());
        changes.forEach(change -> {
            Path parent = Tree.parent(change.path());
            if (!change.inTarget()
                    && (change.path().equals(changes.selection.scope())
                            || live.find(parent).isDirectory())) {
                Files.createDirectories(absent.at(parent));
                Files.createFile(absent.at(change.path()));
            }
        });
        copy(
                changes,
                new Selection(
                        live,
                        Instant.EPOCH,
                        Optional.empty(),
                        files,
                        changes.selection.scope(),
                        Set.of(),
                        Set.of(),
                        Set.of(),
                        true,
                        Hints.NONE),
                Changes.Change::inTarget);
        copyAttributes(live.root(), files.root());
    }

    private interface Filter {
        boolean test(Changes.Change change) throws IOException;
    }

    private void copy(Changes changes, Selection selection, Filter wanted) throws IOException, HostException {
        createParents(selection.source(), selection.target(), selection.scope());
        Path names = Path.of(changes.list + ".names");
        long[] visited = {0};
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(names))) {
            changes.forEach(change -> {
                if (wanted.test(change)
                        && !change.path().equals(Tree.TOP)
                        && !prepare(selection, change, changes.cancellation)) {
                    out.write(Tree.terminated(change.path()));
                }
                if (++visited[0] % REPORT_EVERY == 0) {
                    call.progress().accept(visited[0] + " of " + changes.entries() + " files");
                }
            });
        }
        rsync(
                selection.source().root(),
                selection.target().root(),
                "--hard-links",
                "--sparse",
                "--inplace",
                // A local program may have created the file since it was prepared.
                "--ignore-existing",
                "--no-implied-dirs",
                "--from0",
                "--files-from=" + names);
        if (selection.scope().equals(Tree.TOP)) {
            copyAttributes(selection.source().root(), selection.target().root());
        }
    }

    /** Returns whether the entry is complete, so that rsync has nothing to do. */
    private boolean prepare(Selection selection, Changes.Change change, Cancellation cancellation)
            throws IOException, HostException {
        Path from = selection.source().at(change.path());
        Path to = selection.target().at(change.path());
        Inode wanted = Inode.of(from);
        Inode found = Inode.of(to);
        if (wanted.isDirectory() && !found.exists()) {
            createDirectory(selection.target(), change.path());
        } else if (wanted.isFile() && !change.linked() && (found.exists() || selection.clones())) {
            List<Hints.Range> ranges = selection.ranges(change.path(), wanted, found);
            try (SparseFile source = SparseFile.reading(from);
                    SparseFile target = SparseFile.writing(to)) {
                target.resize(Math.min(wanted.size(), found.size()));
                if (!selection.clones() || !target.cloneFrom(source)) {
                    if (!selection.luns().contains(change.path()) && source.dataBytes() < target.dataBytes() / 2) {
                        // Truncate the file to restore its holes, because not every file system can punch them.
                        target.resize(0);
                        ranges = List.of(new Hints.Range(0, wanted.size()));
                    }
                    target.resize(wanted.size());
                    for (Hints.Range range : ranges) {
                        target.patch(source, range.start(), range.end(), cancellation);
                    }
                }
            }
            Metadata metadata = Metadata.read(from, owners);
            if (owners) {
                metadata.applyTo(to);
            } else {
                Files.setAttribute(to, "unix:mode", metadata.mode() & 07777);
                Files.setLastModifiedTime(to, FileTime.from(metadata.modified()));
            }
            return true;
        }
        return false;
    }

    private void createDirectory(Tree target, Path path) throws IOException {
        if (limited.test(path)) {
            BtrfsHandle.createSubvolume(target.at(path));
            Files.setPosixFilePermissions(target.at(path), PosixFilePermissions.fromString("rwx------"));
        } else {
            Tree.createPrivateDirectory(target.at(path));
        }
    }

    /** Creates the missing directories above a path, with the source's attributes, or else those of their parent. */
    public void createParents(Tree source, Tree target, Path path) throws IOException, HostException {
        for (Path above : Tree.ancestors(path)) {
            if (!target.find(above).exists()) {
                if (limited.test(above)) {
                    createDirectory(target, above);
                }
                if (source.find(above).isDirectory()) {
                    copyAttributes(source.at(above), target.at(above));
                } else {
                    copyAttributes(target.at(Tree.parent(above)), target.at(above));
                }
            }
        }
    }

    private void copyAttributes(Path from, Path to) throws HostException {
        rsync(from, to, "--exclude=*");
    }

    private void rsync(Path from, Path to, String... options) throws HostException {
        List<String> command =
                new ArrayList<>(List.of("rsync", "--archive", "--no-recursive", "--dirs", "--modify-window=-1"));
        if (owners) {
            command.addAll(List.of("--numeric-ids", "--acls", "--xattrs"));
        }
        command.addAll(List.of(options));
        command.addAll(List.of("--", from + "/", to + "/"));
        Exec.Output output = exec.run(call, command, "");
        if (!output.ok()) {
            String error = output.err().strip();
            throw new HostException("rsync exited with status " + output.exit() + ": "
                    + error.substring(0, Math.min(error.length(), LONGEST_ERROR)));
        }
    }
}
