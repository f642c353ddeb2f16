package sfo.ops.offsite.restore;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.Rsync;
import sfo.ops.offsite.RsyncCopy;
import sfo.ops.offsite.RunHistory;
import sfo.ops.offsite.listing.Entry;
import sfo.ops.offsite.listing.Listing;
import sfo.ops.offsite.listing.TreeScan;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.snapshot.files.Inode;
import sfo.ops.snapshot.files.Metadata;
import sfo.ops.snapshot.files.Tree;
import sfo.ops.volume.snapshot.SnapshotVolume;

/**
 * One state of an rsync copy, or a path within it. Its listing has everything but the files' content. Each file's content
 * is in the first directory of retained files that a later run has moved it to, or else at its own path.
 */
final class StoredState {
    /** The most files that a check names. */
    static final int MOST_NAMED = 1000;

    private static final Set<String> NOT_DATA = Set.of(".sfo", SnapshotVolume.FOLDER, ".zfs", "lost+found");
    private static final Pattern LISTED_FILE = Pattern.compile("(.*)\t(\\d+) \\S+ \\S+", Pattern.DOTALL);
    private static final Pattern SUMMED_FILE =
            Pattern.compile("(.*)\t\\d+ \\S+ \\S+\t(\\p{XDigit}{32})", Pattern.DOTALL);

    private final Exec exec;
    private final RsyncCopy copy;
    private final String scope;
    private final Path scratch;
    private final Call call;
    private final Listing listing;

    /** The directories of the copy that may have a file's content, in the order of preference. */
    private final List<String> places = new ArrayList<>();

    private boolean found;

    /**
     * @param listing the state's verified listing
     * @param path the part of the state to use; empty for all of it
     */
    StoredState(RsyncCopy copy, Path listing, List<String> retained, String path, Path scratch, Call call)
            throws IOException, HostException {
        this.exec = copy.exec();
        this.copy = copy;
        this.listing = new Listing(listing);
        this.scope = Entry.escapeTyped(path);
        this.scratch = scratch;
        this.call = call;
        places.addAll(retained);
        places.add("");
        Files.createDirectories(scratch.resolve("links"));
        locate(versions(path));
    }

    private Listing scratch(String name) {
        return new Listing(scratch.resolve(name));
    }

    /** Visits the selected entries, and the directories above them. */
    private void forEach(Listing.Visitor<Entry> visitor) throws IOException, HostException {
        listing.forEach(entry -> {
            String path = entry.path();
            boolean above = entry.metadata().isDirectory() && (path.isEmpty() || scope.startsWith(path + "/"));
            if ((above || scope.isEmpty() || (path + "/").startsWith(scope + "/"))
                    && !NOT_DATA.contains(path.split("/", 2)[0])) {
                visitor.visit(entry);
            }
        });
    }

    /** Lists the path, the place and the size of every version of the selected files. */
    private Listing versions(String path) throws IOException, HostException {
        copy.listVersions(path, scratch("listed").file(), call);
        Listing versions = scratch("versions");
        try (Writer out = versions.writer()) {
            scratch("listed").forEachMatch(LISTED_FILE, file -> {
                String name = Rsync.entryPath(file.group(1));
                int end = name.startsWith(RunHistory.DELETED) ? name.indexOf('/', RunHistory.DELETED.length()) : -1;
                int place = places.indexOf(name.substring(0, Math.max(0, end)));
                if (place >= 0) {
                    out.write(String.format(
                            Locale.ROOT, "%s\t%06d\t%s\n", name.substring(end + 1), place, file.group(2)));
                }
            });
        }
        versions.sort(exec, call);
        return versions;
    }

    /** Writes the names to read from each place. Of a file with hard links, only one name is read. */
    private void locate(Listing versions) throws IOException, HostException {
        Map<Integer, Writer> names = new HashMap<>();
        try (Listing.Cursor all = versions.cursor()) {
            forEach(entry -> {
                found |= entry.path().equals(scope);
                if (!entry.link().isEmpty() && Files.notExists(firstName(entry))) {
                    Files.writeString(firstName(entry), entry.path());
                }
                if (!entry.metadata().isFile() || !isFirstName(entry)) {
                    return;
                }
                Optional<Integer> place = all.lines(entry.path()).stream()
                        .map(line -> line.split("\t"))
                        .filter(version -> entry.sum().isEmpty() || Long.parseLong(version[2]) == entry.size())
                        .map(version -> Integer.valueOf(version[1]))
                        .findFirst();
                if (place.isPresent()) {
                    Writer out = names.get(place.get());
                    if (out == null) {
                        out = names(place.get()).writer();
                        names.put(place.get(), out);
                    }
                    out.write("/" + Entry.unescape(entry.path()) + "\0");
                }
            });
        } finally {
            for (Writer each : names.values()) {
                each.close();
            }
        }
    }

    private Listing names(int place) {
        return scratch("names-" + place);
    }

    private Path firstName(Entry linked) {
        return scratch.resolve("links").resolve(linked.link());
    }

    private boolean isFirstName(Entry entry) throws IOException {
        return entry.link().isEmpty() || Files.readString(firstName(entry)).equals(entry.path());
    }

    /** Whether the state has the selected path. */
    boolean hasPath() {
        return found;
    }

    /** Has the copy's host read the files, and describes those that are missing or have the wrong content. */
    Optional<String> damage() throws IOException, HostException {
        Listing sums = scratch("sums");
        try (Writer out = sums.writer()) {
            for (int place = 0; place < places.size(); place++) {
                if (Files.exists(names(place).file())) {
                    copy.listSums(
                            places.get(place),
                            names(place).file(),
                            scratch("summed").file(),
                            call);
                    scratch("summed")
                            .forEachMatch(
                                    SUMMED_FILE,
                                    file -> out.write(Rsync.entryPath(file.group(1)) + "\t" + file.group(2) + "\n"));
                }
            }
        }
        sums.sort(exec, call);
        List<String> damaged = new ArrayList<>();
        long[] count = {0};
        try (Listing.Cursor actual = sums.cursor()) {
            forEach(entry -> {
                if (!entry.sum().isEmpty()
                        && isFirstName(entry)
                        && !actual.lines(entry.path()).contains(entry.path() + "\t" + entry.sum())
                        && ++count[0] <= MOST_NAMED) {
                    damaged.add(Entry.shown(entry.path()));
                }
            });
        }
        return Optional.of("files are missing or have the wrong content: " + String.join(", ", damaged) + " ("
                        + count[0] + " in all)")
                .filter(any -> count[0] > 0);
    }

    /**
     * Makes a directory equal to the state, except for the files that the copy has lost.
     *
     * @param resumes whether the directory has only what an earlier call for the same state has written
     */
    void writeTo(Path directory, boolean resumes, Cancellation cancellation) throws IOException, HostException {
        Tree tree = new Tree(directory);
        removeSurplus(tree, cancellation);
        forEach(entry -> {
            cancellation.check();
            if (entry.metadata().isDirectory()
                    && !Inode.of(at(tree, entry.path())).isDirectory()) {
                Files.createDirectory(at(tree, entry.path()));
            }
        });
        for (int place = 0; place < places.size(); place++) {
            if (Files.exists(names(place).file())) {
                copy.download(places.get(place), names(place).file(), directory, resumes, call);
            }
        }
        // Symbolic links are made after the downloads, so that none of those can follow one.
        forEach(entry -> {
            cancellation.check();
            if (!isFirstName(entry)) {
                Path first = at(tree, Files.readString(firstName(entry)));
                if (Inode.of(first).exists()) {
                    Files.createLink(at(tree, entry.path()), first);
                }
            } else if (!entry.metadata().isFile() && !entry.metadata().isDirectory()) {
                entry.metadata().createSpecial(at(tree, entry.path()));
            }
        });
        forEach(entry -> {
            cancellation.check();
            Path file = at(tree, entry.path());
            if (isFirstName(entry) && Inode.of(file).exists()) {
                entry.metadata().applyTo(file);
            }
        });
    }

    private static Path at(Tree tree, String path) throws IOException {
        if (tree.obstacle(Entry.inTree(path)).isPresent()) {
            throw new IOException("the copy's listing has " + Entry.shown(path) + " below a file or a link");
        }
        return tree.at(Entry.inTree(path));
    }

    /** Removes what an interrupted attempt has left, except the directories and the plain files that are still wanted. */
    private void removeSurplus(Tree tree, Cancellation cancellation) throws IOException, HostException {
        Listing present = scratch("present");
        new TreeScan(exec, tree.root(), cancellation, call)
                .list(new TreeScan.Limits(NOT_DATA::contains, Set.of(), false), Instant.EPOCH, present);
        try (Listing.Cursor wanted = listing.cursor()) {
            present.forEach(entry -> {
                Metadata is = entry.metadata();
                boolean stays = wanted.entry(entry.path())
                        .map(other -> is.isDirectory()
                                ? other.metadata().isDirectory()
                                : is.isFile()
                                        && other.metadata().isFile()
                                        && entry.link().isEmpty()
                                        && other.link().isEmpty())
                        .orElse(entry.path().equals("data"));
                if (!stays) {
                    Tree.delete(tree.at(Entry.inTree(entry.path())), cancellation);
                }
            });
        }
    }
}
