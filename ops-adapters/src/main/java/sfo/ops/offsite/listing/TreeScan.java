package sfo.ops.offsite.listing;

import java.io.IOException;
import java.io.InputStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.snapshot.files.Inode;
import sfo.ops.snapshot.files.Metadata;
import sfo.ops.snapshot.files.Tree;

/** Makes the {@link Listing} of a directory tree. */
public final class TreeScan {
    /** The longest path that is copied. Linux allows 4096 bytes, and the destination puts its own directories in front. */
    public static final int LONGEST_PATH = 3500;

    /** The size from which md5sum is faster than this process, including its start. */
    private static final long LARGE = 8L << 20;

    /** The exit code of xargs if its command has failed, rather than been killed. */
    private static final int COMMAND_FAILED = 123;

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

    /** Covers file systems that store whole seconds. */
    private static final Duration CLOCK_TICK = Duration.ofSeconds(2);

    private final Exec exec;
    private final Tree tree;
    private final Cancellation cancellation;
    private final Call call;
    private final List<Object> devices = new ArrayList<>();
    private final SortedSet<String> unreadable = new TreeSet<>();
    private long checked = System.nanoTime();
    private long listed;
    private long compared;

    /**
     * What a scan leaves out, by escaped path.
     *
     * @param nested the mount points and subvolumes whose content is listed too
     */
    public record Limits(Predicate<String> excluded, Set<String> nested, boolean attributes) {}

    public TreeScan(Exec exec, Path root, Cancellation cancellation, Call call) throws IOException {
        this.exec = exec;
        this.tree = new Tree(root.toRealPath());
        this.cancellation = cancellation;
        this.call = call;
    }

    /** The escaped paths of the files and directories that could not be read so far. */
    public SortedSet<String> unreadable() {
        return unreadable;
    }

    private void noteUnreadable(String path, Object cause) {
        if (unreadable.add(path)) {
            LoggerFactory.getLogger(TreeScan.class)
                    .warn("Cannot read {} in {}: {}", Entry.shown(path), tree.root(), cause.toString());
        }
    }

    /**
     * Lists the tree without checksums, and returns the escaped paths that were left out for their length.
     *
     * @param began a time before the tree's snapshot was taken
     */
    public List<String> list(Limits limits, Instant began, Listing into) throws IOException, HostException {
        List<String> tooLong = new ArrayList<>();
        // The tree is read level by level, from files, because it may be too deep for a stack and too wide for memory.
        Listing level = new Listing(Path.of(into.file() + ".level"));
        Listing next = new Listing(Path.of(into.file() + ".next"));
        try (Writer out = into.writer()) {
            out.write(entry(tree.root(), "", limits, began).line() + "\n");
            Files.writeString(next.file(), "\n");
            while (Files.size(next.file()) > 0) {
                Files.move(next.file(), level.file(), StandardCopyOption.REPLACE_EXISTING);
                try (Writer below = next.writer()) {
                    level.forEachLine(
                            line -> tooLong.addAll(listDirectory(Entry.inTree(line), limits, began, out, below)));
                }
            }
        }
        into.sort(exec, call);
        return tooLong;
    }

    private List<String> listDirectory(Path directory, Limits limits, Instant began, Writer out, Writer below)
            throws IOException, HostException {
        List<String> tooLong = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(tree.at(directory))) {
            Object device = device(tree.at(directory));
            for (Path file : files) {
                listed++;
                checkCancellation();
                String name = escaped(directory.resolve(file.getFileName()));
                if (Entry.unescape(name).length() > LONGEST_PATH) {
                    tooLong.add(name);
                } else if (!limits.excluded().test(name)
                        && write(file, name, limits, began, out)
                        && (limits.nested().contains(name) || device(file).equals(device))) {
                    below.write(name + "\n");
                }
            }
        } catch (NoSuchFileException | NotDirectoryException removed) {
            // A client has removed the directory from a tree that is not a snapshot.
        } catch (DirectoryIteratorException | FileSystemException e) {
            if (directory.equals(Tree.TOP)) {
                throw new IOException(e.getMessage(), e);
            }
            noteUnreadable(escaped(directory), e);
        }
        return tooLong;
    }

    /** Returns whether the entry is a directory. */
    private boolean write(Path file, String name, Limits limits, Instant began, Writer out) throws IOException {
        Entry entry;
        try {
            entry = entry(file, name, limits, began);
        } catch (NoSuchFileException removed) {
            return false;
        } catch (IOException e) {
            noteUnreadable(name, e);
            return false;
        }
        out.write(entry.line() + "\n");
        return entry.metadata().isDirectory();
    }

    private static Object device(Path file) throws IOException {
        return Files.getAttribute(file, "unix:dev", LinkOption.NOFOLLOW_LINKS);
    }

    private static String escaped(Path path) {
        byte[] bytes = Tree.terminated(path);
        return Entry.escape(new String(bytes, 1, bytes.length - 2, StandardCharsets.ISO_8859_1));
    }

    private Entry entry(Path file, String name, Limits limits, Instant began) throws IOException {
        Inode inode = Inode.of(file);
        Metadata metadata = Metadata.read(file, limits.attributes());
        String link = "";
        if (inode.isLinked()) {
            Object device = device(file);
            if (!devices.contains(device)) {
                devices.add(device);
            }
            link = devices.indexOf(device) + "-" + inode.number();
        }
        boolean recent = inode.changed().plus(CLOCK_TICK).isAfter(began);
        return new Entry(
                name,
                metadata,
                metadata.isFile() ? inode.size() : 0,
                link,
                (recent ? Entry.RECENT : "") + version(inode),
                "");
    }

    private static String version(Inode inode) {
        Instant changed = inode.changed();
        return inode.number() + ":" + changed.getEpochSecond() + ":" + changed.getNano();
    }

    /**
     * Adds the checksums. Only the files that have changed since the earlier listing are read.
     *
     * @param changed receives the paths of those files
     */
    public void addSums(Listing files, Listing earlier, Listing into, Listing changed)
            throws IOException, HostException {
        try (Listing.Cursor known = earlier.cursor();
                Writer read = changed.writer();
                Writer out = into.writer()) {
            files.forEach(entry -> {
                checkCancellation();
                compared += entry.path().isEmpty() ? 0 : 1;
                Optional<String> sum = entry.metadata().isFile()
                        ? known.entry(entry.path())
                                .filter(entry::isUnchangedSince)
                                .map(Entry::sum)
                        : Optional.of("");
                if (sum.isEmpty()) {
                    read.write(entry.path() + "\t\n");
                }
                out.write(entry.withSum(
                                        sum.isPresent()
                                                ? sum.get()
                                                : sum(entry, files.file().resolveSibling("name")))
                                .line()
                        + "\n");
            });
        }
    }

    /** Returns an empty sum for a file that has gone or cannot be read. */
    private String sum(Entry entry, Path scratch) throws IOException, HostException {
        Path file = tree.at(Entry.inTree(entry.path()));
        if (entry.size() >= LARGE) {
            // The name goes through a file, because it need not be valid UTF-8.
            Files.write(scratch, Tree.terminated(file));
            Exec.Output output = exec.run(call, "xargs", "-0", "-a", scratch.toString(), "md5sum", "-z", "--");
            if (!output.ok() && output.exit() != COMMAND_FAILED) {
                throw new HostException("cannot read " + Entry.shown(entry.path()) + ": "
                        + output.err().strip());
            }
            if (!output.ok() && !Files.notExists(file)) {
                noteUnreadable(entry.path(), output.err().strip());
            }
            return output.ok() ? output.out().substring(0, 32) : "";
        }
        try (InputStream in = Metadata.openRegular(file).orElseThrow(() -> new NoSuchFileException(entry.path()))) {
            MessageDigest md5 = MessageDigest.getInstance("MD5");
            md5.update(in.readNBytes((int) entry.size()));
            return HexFormat.of().formatHex(md5.digest());
        } catch (NoSuchFileException removed) {
            return "";
        } catch (IOException e) {
            noteUnreadable(entry.path(), e);
            return "";
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Rewrites the entries of files whose content was not copied. Each stands for the version that the destination still
     * has, so it gets that version's metadata if the earlier listing has it, and no checksum.
     */
    public static void revert(Listing files, Set<String> paths, Listing earlier, Listing into)
            throws IOException, HostException {
        try (Listing.Cursor known = earlier.cursor();
                Writer out = into.writer()) {
            files.forEach(entry -> {
                Entry kept = entry;
                if (entry.metadata().isFile() && paths.contains(entry.path())) {
                    Entry old = known.entry(entry.path())
                            .filter(it -> it.metadata().isFile())
                            .orElse(entry);
                    kept = new Entry(old.path(), old.metadata(), old.size(), "", old.version(), "");
                }
                out.write(kept.line() + "\n");
            });
        }
    }

    /** Drops the checksums of the files that have changed since they were listed, and returns their number. */
    public long dropChangedSums(Listing files, Listing into) throws IOException, HostException {
        long[] changed = {0};
        try (Writer out = into.writer()) {
            files.forEach(entry -> {
                checkCancellation();
                boolean same = !entry.metadata().isFile()
                        || entry.version()
                                .replace(Entry.RECENT, "")
                                .equals(version(tree.find(Entry.inTree(entry.path()))));
                changed[0] += same ? 0 : 1;
                out.write((same ? entry : entry.withSum("")).line() + "\n");
            });
        }
        return changed[0];
    }

    /** Also reports the progress. */
    private void checkCancellation() throws HostException {
        if (System.nanoTime() - checked > CHECK_INTERVAL.toNanos()) {
            cancellation.check();
            call.progress()
                    .accept(compared == 0 ? listed + " files listed" : compared + " of " + listed + " files checked");
            checked = System.nanoTime();
        }
    }
}
