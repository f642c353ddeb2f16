package sfo.ops.volume.repair;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Poll;
import sfo.ops.volume.Comparison.LocalCopy;
import sfo.ops.volume.btrfs.Reference;
import sfo.ops.volume.fs.Mounts;

/** Finds the files that use given offsets of a mounted volume's device. */
record FileNames(LocalCopy copy) {
    private static final Logger LOG = LoggerFactory.getLogger(FileNames.class);
    private static final Duration LIMIT = Duration.ofMinutes(30);
    private static final Duration TURN = Duration.ofMillis(200);
    private static final long FIEMAP = 0xC020660BL;
    private static final int EXTENTS = 128;
    private static final int EXTENT_BYTES = 56;

    /**
     * @param at the offset on the device
     * @param offset the offset in the file
     */
    record Use(long at, Path file, long offset) {}

    /** Leaves out free space and metadata. Throws for ZFS, which has no such query. */
    List<Use> of(Collection<Long> offsets) throws HostException {
        Optional<Btrfs> btrfs = Btrfs.on(copy.disk());
        if (btrfs.isPresent()) {
            return resolve(btrfs.get(), offsets);
        }
        Path root = Mounts.of(copy.disk()).stream()
                .findFirst()
                .orElseThrow(() -> new HostException("the files cannot be named on this file system"))
                .point();
        return Io.TYPED.get("cannot search " + root, () -> walk(root, new TreeSet<>(offsets)));
    }

    /** Leaves out free space and metadata on btrfs, which can tell that without a search. */
    Set<Long> possiblyUsed(Set<Long> offsets) throws HostException {
        Optional<Btrfs> btrfs = offsets.isEmpty() ? Optional.empty() : Btrfs.on(copy.disk());
        return btrfs.isEmpty()
                ? Set.copyOf(offsets)
                : resolve(btrfs.get(), offsets).stream().map(Use::at).collect(Collectors.toSet());
    }

    static List<String> names(List<Use> uses) {
        return uses.stream().map(use -> use.file().toString()).distinct().toList();
    }

    static List<Use> resolve(Btrfs fs, Collection<Long> offsets) throws HostException {
        BtrfsLayout layout = new BtrfsLayout(fs);
        List<BtrfsLayout.Stripe> stripes = layout.stripes();
        Map<List<Long>, List<Path>> paths = new HashMap<>();
        List<Use> uses = new ArrayList<>();
        for (long at : offsets) {
            OptionalLong logical = stripes.stream()
                    .flatMapToLong(stripe -> stripe.logicalOf(at).stream())
                    .findFirst();
            for (Reference file : logical.isEmpty() ? List.<Reference>of() : fs.references(logical.getAsLong())) {
                List<Long> inode = List.of(file.subvolume(), file.inode());
                if (!paths.containsKey(inode)) {
                    paths.put(inode, layout.paths(file.subvolume(), file.inode()));
                }
                for (Path path : paths.getOrDefault(inode, List.of())) {
                    uses.add(new Use(at, fs.root().resolve(fs.subvolume().relativize(path)), file.offset()));
                }
            }
        }
        return uses;
    }

    /** Rests half of the time with nothing open, so that the volume can be unmounted meanwhile. */
    private static List<Use> walk(Path root, NavigableSet<Long> offsets) throws IOException, HostException {
        Call call = Call.within(LIMIT);
        Object device = Files.getAttribute(root, "unix:dev");
        List<Use> uses = new ArrayList<>();
        Deque<Path> left = new ArrayDeque<>(List.of(root));
        Call turn = Call.within(TURN);
        while (!left.isEmpty()) {
            if (turn.left().isZero()) {
                Poll.every(TURN).pause();
                turn = Call.within(TURN);
            }
            call.check("searching " + root);
            Path path = left.pop();
            try {
                if (Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
                    uses.addAll(inspect(path, device, offsets));
                } else if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)
                        && Files.getAttribute(path, "unix:dev").equals(device)) {
                    try (Stream<Path> entries = Files.list(path)) {
                        entries.forEach(left::push);
                    }
                }
            } catch (IOException | UncheckedIOException e) {
                LOG.debug("Skipping {}: {}", path, e.toString());
            }
        }
        if (!Files.getAttribute(root, "unix:dev").equals(device)) {
            throw new HostException(root + " is no longer mounted");
        }
        return uses;
    }

    private static List<Use> inspect(Path file, Object device, NavigableSet<Long> offsets) throws IOException {
        // A client may have put a link to a device in the file's place, so look at what the path leads to first.
        try (Descriptor found = open(file, Descriptor.O_PATH)) {
            if (!Files.isRegularFile(found.path())
                    || !Files.getAttribute(found.path(), "unix:dev").equals(device)) {
                return List.of();
            }
            try (Descriptor open = open(found.path(), 0)) {
                return uses(open, file, offsets);
            }
        }
    }

    private static Descriptor open(Path path, int flags) throws IOException {
        return Descriptor.open(path, flags).orElseThrow(() -> new IOException("cannot open it"));
    }

    private static List<Use> uses(Descriptor open, Path file, NavigableSet<Long> offsets) {
        List<Use> uses = new ArrayList<>();
        ByteBuffer map = Descriptor.argument(32 + EXTENTS * EXTENT_BYTES);
        map.putLong(8, Long.MAX_VALUE).putInt(24, EXTENTS);
        while (open.ioctl(FIEMAP, map) == 0) {
            for (int i = 0; i < map.getInt(20); i++) {
                long start = map.getLong(32 + i * EXTENT_BYTES);
                long physical = map.getLong(40 + i * EXTENT_BYTES);
                long bytes = map.getLong(48 + i * EXTENT_BYTES);
                if (physical != 0) {
                    offsets.subSet(physical - SavedBlocks.BLOCK + 1, physical + bytes)
                            .forEach(at -> uses.add(new Use(at, file, start + at - physical)));
                }
                map.putLong(0, start + bytes);
            }
            if (map.getInt(20) < EXTENTS) {
                break;
            }
        }
        return uses;
    }

    /** A short list for a message. Clients choose the names, so control characters are replaced. */
    static String listed(Collection<String> names) {
        List<String> first = names.stream().limit(10).toList();
        return printable(String.join(", ", first))
                + (names.size() > first.size() ? " and " + (names.size() - first.size()) + " more" : "");
    }

    static String printable(String text) {
        return text.replaceAll("\\p{Cc}", "?");
    }
}
