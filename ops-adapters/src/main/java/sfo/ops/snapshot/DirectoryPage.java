package sfo.ops.snapshot;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.snapshot.files.Tree;
import sfo.protocol.control.SnapshotDirectory;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.peer.BrowseRequest;

/** Reads one page of a snapshot's directory. Only the names on that page are kept in memory and examined. */
final class DirectoryPage {
    static final int SIZE = 100;
    private static final Comparator<String> ORDER =
            String.CASE_INSENSITIVE_ORDER.thenComparing(Comparator.naturalOrder());

    private DirectoryPage() {}

    /** @param spare where to mount an image while its volume is not served here */
    static SnapshotDirectory read(
            Catalog catalog, BrowseRequest request, Path spare, Cancellation cancellation, Call call)
            throws IOException, HostException {
        boolean served = catalog.isServed();
        Path point = served ? catalog.point(RestoreSteps.SOURCE) : spare;
        catalog.access().unmount(point, call);
        try {
            if (served) {
                catalog.mount(request.id(), point, call);
            } else {
                catalog.require(request.id(), call);
                catalog.access().mount(catalog.images(), point, request.id(), point, call);
            }
            return read(new Tree(point.toRealPath()), Tree.named(request.path()), request.from(), cancellation);
        } catch (DirectoryIteratorException e) {
            throw new IOException(e);
        } finally {
            catalog.access().unmount(point, call);
        }
    }

    private static SnapshotDirectory read(Tree tree, Path path, String from, Cancellation cancellation)
            throws IOException, HostException {
        if (!tree.find(path).isDirectory()) {
            throw new HostException(
                    "the snapshot has no directory " + Tree.TOP.relativize(path) + "; symbolic links are not followed");
        }
        NavigableSet<Path> first = new TreeSet<>(
                Comparator.comparing(DirectoryPage::name, ORDER).thenComparing(Comparator.naturalOrder()));
        long total = 0;
        try (DirectoryStream<Path> children = Files.newDirectoryStream(tree.at(path))) {
            for (Path child : children) {
                cancellation.check();
                Path file = child.getFileName();
                String name = name(file);
                if ((name.equals(".sfo") && Files.isDirectory(child, LinkOption.NOFOLLOW_LINKS))
                        || (path.equals(Tree.TOP) && SnapshotRestore.INTERNAL.contains(name))) {
                    continue;
                }
                total++;
                if (ORDER.compare(name, from) >= 0 && first.add(file) && first.size() > SIZE + 1) {
                    first.pollLast();
                }
            }
        }
        List<SnapshotDirectory.Entry> entries = new ArrayList<>();
        for (Path file : first.stream().limit(SIZE).toList()) {
            entries.add(entry(tree.at(path).resolve(file)));
        }
        return new SnapshotDirectory(
                entries, total, first.stream().skip(SIZE).findFirst().map(DirectoryPage::name));
    }

    /** Nearly every name is its own text, and converting each one would slow down a large directory. */
    private static String name(Path file) {
        String plain = file.toString();
        return plain.contains("\\") || plain.contains("\uFFFD") ? Tree.text(file) : plain;
    }

    private static SnapshotDirectory.Entry entry(Path file) throws IOException {
        BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        String type =
                found.isDirectory() ? "directory" : found.isRegularFile() ? "file" : found.isOther() ? "other" : "link";
        return new SnapshotDirectory.Entry(
                name(file.getFileName()),
                type,
                found.size(),
                found.lastModifiedTime().toInstant());
    }
}
