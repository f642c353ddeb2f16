package sfo.ops.volume.repair;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Streaming;
import sfo.ops.volume.Comparison.Guard;
import sfo.ops.volume.Comparison.LocalCopy;
import sfo.ops.volume.Comparison.Range;
import sfo.ops.volume.fs.Zfs;

/**
 * Finds blocks of an imported pool with zdb. A pool cannot be frozen, so only snapshots are searched, including one of
 * the present: no client can write where a snapshot has a block.
 */
final class ZfsLayout implements Layout {
    private static final String PRESENT = "@.sfo-repair";
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final Pattern OBJECT =
            Pattern.compile(" +(\\d{1,18}) +\\d +\\S+ +\\S+ .* (?:ZFS plain file|zvol object).*");
    private static final Pattern NAMED = Pattern.compile(
            "(?<dataset>[^/<][^@]*?)(?<snapshot>@[^/]+?)?:(?:<0x(?<object>\\p{XDigit}{1,15})>|(?<path>/.*))");
    private static final String PATH = "\tpath\t";
    private static final Map<String, Object> LOCKS = new ConcurrentHashMap<>();

    /** Selects the blocks to keep, which must fit in memory. */
    interface Wanted {
        boolean test(ZfsBlock block) throws HostException;
    }

    interface Work<T> {
        T run(ZfsLayout layout) throws HostException;
    }

    private interface Lines {
        void accept(String line) throws HostException;
    }

    private record Listed(Optional<String> path, List<Block> blocks) {}

    private record Found(String snapshot, String file) {}

    private final Zfs zfs;
    private final String pool;
    private final LocalCopy copy;
    private final Guard guard;
    private final Map<Block, Found> found = new HashMap<>();

    private ZfsLayout(Zfs zfs, String pool, LocalCopy copy, Guard guard) {
        this.zfs = zfs;
        this.pool = pool;
        this.copy = copy;
        this.guard = guard;
    }

    /** Runs the work with a layout that is empty until it is searched. One work runs on a pool at a time. */
    static <T> T with(Zfs zfs, String pool, LocalCopy copy, Guard guard, Work<T> work) throws HostException {
        synchronized (LOCKS.computeIfAbsent(pool, any -> new Object())) {
            // zdb reads the disk below the mirror, because a mirror's device that is open cannot be demoted.
            Path devices = copy.file("zdb");
            Io.TYPED.run("cannot prepare " + devices, () -> {
                Files.deleteIfExists(Files.createDirectories(devices).resolve("disk"));
                Files.createSymbolicLink(devices.resolve("disk"), copy.backing().path());
            });
            removeSnapshot(zfs, pool);
            zfs.need(Call.within(LIMIT), "zfs", "snapshot", "-r", pool + PRESENT);
            try {
                return work.run(new ZfsLayout(zfs, pool, copy, guard));
            } finally {
                removeSnapshot(zfs, pool);
            }
        }
    }

    /** Also removes one that a crash has left, which would keep deleted files' space in use. */
    static void removeSnapshot(Zfs zfs, String pool) throws HostException {
        synchronized (LOCKS.computeIfAbsent(pool, any -> new Object())) {
            if (zfs.isThere(pool + PRESENT, Call.within(LIMIT))) {
                zfs.needFree(Call.within(LIMIT), "zfs", "destroy", "-r", pool + PRESENT);
            }
        }
    }

    /** Searches the present content of every dataset. */
    void searchAll(Wanted wanted) throws HostException {
        for (String snapshot : zfs.snapshots(pool, Call.within(LIMIT))) {
            if (snapshot.endsWith(PRESENT)) {
                searchSnapshot(snapshot, Optional.empty(), wanted);
            }
        }
    }

    /** @param file as {@code zpool status -v} names it. One that no longer exists is skipped */
    void searchFile(String file, Wanted wanted) throws HostException {
        Matcher named = NAMED.matcher(file);
        if (file.startsWith("/")) {
            searchMounted(Path.of(file), wanted);
        } else if (named.matches()) {
            String snapshot = named.group("dataset")
                    + Optional.ofNullable(named.group("snapshot")).orElse(PRESENT);
            if (!zfs.snapshots(pool, Call.within(LIMIT)).contains(snapshot)) {
                return;
            }
            if (named.group("path") != null) {
                searchSnapshot(snapshot, Optional.of(named.group("path")), wanted);
            } else {
                searchObject(snapshot, Long.parseLong(named.group("object"), 16), wanted);
            }
        }
    }

    private void searchMounted(Path file, Wanted wanted) throws HostException {
        Optional<Zfs.Dataset> dataset = datasetOf(file);
        Optional<Long> inode = inode(file);
        if (dataset.isPresent() && inode.isPresent()) {
            searchObject(dataset.get().name() + PRESENT, inode.get(), wanted);
        }
    }

    private Optional<Zfs.Dataset> datasetOf(Path file) throws HostException {
        return zfs.datasets(pool, Call.within(LIMIT)).stream()
                .filter(it -> it.mounted() && file.startsWith(it.mountPoint()))
                .max(Comparator.comparingInt(it -> it.mountPoint().length()));
    }

    private static Optional<Long> inode(Path file) throws HostException {
        try {
            return Optional.of((long) Files.getAttribute(file, "unix:ino", LinkOption.NOFOLLOW_LINKS));
        } catch (NoSuchFileException deleted) {
            return Optional.empty();
        } catch (IOException e) {
            throw new HostException("cannot inspect " + file + ": " + e, e);
        }
    }

    /** Whether the local disk has other content than the block's checksum says. */
    boolean isDamaged(Block block) throws HostException {
        return copy.backing()
                .read(block.at(), block.bytes())
                .filter(block::matches)
                .isEmpty();
    }

    /** Only selects objects from the listing, because it includes clients' names, which can imitate any line. */
    private void searchSnapshot(String snapshot, Optional<String> path, Wanted wanted) throws HostException {
        Set<Long> objects = new TreeSet<>();
        long[] object = {0};
        list(snapshot, List.of(), line -> {
            Matcher header = OBJECT.matcher(line);
            if (header.matches()) {
                object[0] = Long.parseLong(header.group(1));
            } else if (!objects.contains(object[0])
                    && (path.isPresent() ? line.equals(PATH + path.get()) : isWanted(line, wanted))) {
                objects.add(object[0]);
            }
        });
        for (long each : objects) {
            searchObject(snapshot, each, wanted);
        }
    }

    private static boolean isWanted(String line, Wanted wanted) throws HostException {
        Optional<ZfsBlock> block = ZfsBlock.parse(line);
        return block.isPresent() && wanted.test(block.get());
    }

    private void searchObject(String snapshot, long object, Wanted wanted) throws HostException {
        Listed listed = listObject(snapshot, object, wanted);
        String file = name(snapshot, listed.path, object);
        listed.blocks.forEach(block -> found.putIfAbsent(block, new Found(snapshot, file)));
    }

    /** No text of a client follows the last heading. */
    private Listed listObject(String snapshot, long object, Wanted wanted) throws HostException {
        List<Block> blocks = new ArrayList<>();
        List<String> paths = new ArrayList<>();
        list(snapshot, List.of(String.valueOf(object)), line -> {
            if (line.equals("Indirect blocks:")) {
                blocks.clear();
            } else if (line.startsWith(PATH + "/")) {
                paths.add(line.substring(PATH.length()));
            } else if (isWanted(line, wanted)) {
                blocks.add(ZfsBlock.parse(line).orElseThrow());
            }
        });
        return new Listed(paths.stream().findFirst(), blocks);
    }

    /** The name that {@link #searchFile} accepts. */
    private String name(String snapshot, Optional<String> path, long object) throws HostException {
        String owner = snapshot.replace(PRESENT, "");
        return zfs.datasets(pool, Call.within(LIMIT)).stream()
                .filter(it -> it.name().equals(owner) && it.mounted())
                .findFirst()
                .flatMap(it -> path.map(it.mountPoint()::concat))
                .orElse(owner + ":" + path.orElse("<0x" + Long.toHexString(object) + ">"));
    }

    private void list(String snapshot, List<String> objects, Lines each) throws HostException {
        List<String> argv =
                new ArrayList<>(List.of("zdb", "-e", "-p", copy.file("zdb").toString(), "-ddddd", "-bbbbbb", snapshot));
        argv.addAll(objects);
        try (Streaming zdb = zfs.stream(argv.toArray(String[]::new));
                var lines = new BufferedReader(new InputStreamReader(zdb.output(), StandardCharsets.UTF_8))) {
            long count = 0;
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (count++ % 1000 == 0) {
                    guard.check();
                }
                each.accept(line);
            }
            zdb.end(Call.within(LIMIT));
        } catch (HostException e) {
            // OpenZFS fails for an object that the snapshot does not have.
            if (!String.valueOf(e.getMessage()).contains("dmu_object_info() failed, errno 2")) {
                throw e;
            }
        } catch (IOException e) {
            throw new HostException("cannot read the output of zdb: " + e, e);
        }
    }

    /** The offsets of the blocks that were found. */
    List<Long> offsets() {
        return found.keySet().stream().map(Block::at).toList();
    }

    @Override
    public List<Block> blocks(Range range) throws HostException {
        List<String> existing = zfs.snapshots(pool, Call.within(LIMIT));
        return found.entrySet().stream()
                .filter(it -> existing.contains(it.getValue().snapshot))
                .map(Map.Entry::getKey)
                .filter(block -> block.at() >= range.at() && block.at() < range.end())
                .toList();
    }

    @Override
    public List<String> files(Collection<Block> blocks) {
        return blocks.stream()
                .flatMap(block -> Optional.ofNullable(found.get(block)).stream())
                .map(Found::file)
                .distinct()
                .toList();
    }

    @Override
    public List<String> describe(List<String> damaged) throws HostException {
        Path root = Path.of(zfs.get("mountpoint", pool, Call.within(LIMIT)));
        return new DamagedFiles(root, this::newestIntact).describe(damaged);
    }

    /** Finds only versions that have the file's inode. */
    private Optional<String> newestIntact(Path file) throws HostException {
        Optional<Zfs.Dataset> dataset = datasetOf(file);
        Optional<Long> inode = inode(file);
        if (dataset.isEmpty() || inode.isEmpty()) {
            return Optional.empty();
        }
        String prefix = dataset.get().name() + "@";
        Optional<String> path =
                Optional.of("/" + Path.of(dataset.get().mountPoint()).relativize(file));
        List<String> snapshots = new ArrayList<>(zfs.snapshots(pool, Call.within(LIMIT)));
        snapshots.removeIf(it -> !it.startsWith(prefix) || it.endsWith(PRESENT));
        Collections.reverse(snapshots);
        for (String snapshot : snapshots) {
            Listed version = listObject(snapshot, inode.get(), this::isDamaged);
            if (!version.path.equals(path) || version.blocks.isEmpty()) {
                return Optional.of(snapshot.substring(prefix.length())).filter(any -> version.path.equals(path));
            }
        }
        return Optional.empty();
    }
}
