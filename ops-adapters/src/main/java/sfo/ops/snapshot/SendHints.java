package sfo.ops.snapshot;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Streaming;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.snapshot.files.Hints;
import sfo.ops.snapshot.files.SendStreams;
import sfo.ops.snapshot.files.Tree;
import sfo.ops.volume.fs.BtrfsVolume;
import sfo.ops.volume.fs.SnapshotMounts;
import sfo.ops.volume.snapshot.Snapshots;

/** Asks btrfs or ZFS what has changed, by sending a temporary snapshot incrementally. */
final class SendHints implements Hints {
    static final String SNAPSHOT = "sfo.compare";

    private static final Logger LOG = LoggerFactory.getLogger(SendHints.class);

    private interface Parser<T> {
        Optional<T> parse(InputStream stream, Cancellation cancellation) throws IOException, HostException;
    }

    private final Exec exec;
    private final Snapshots store;
    private final Path root;
    private final String since;
    private final Cancellation cancellation;
    private final Call call;
    private final Map<String, Optional<Map<Long, List<Hints.Range>>>> byDataset = new HashMap<>();

    SendHints(Exec exec, Snapshots store, Path root, String since, Cancellation cancellation, Call call) {
        this.exec = exec;
        this.store = store;
        this.root = root;
        this.since = since;
        this.cancellation = cancellation;
        this.call = call;
    }

    @Override
    public Optional<Set<Path>> paths() throws HostException {
        // Give no hints if there are nested subvolumes, because a send stream leaves them out.
        if (!(store instanceof BtrfsVolume btrfs) || !btrfs.children(call).isEmpty()) {
            return Optional.empty();
        }
        return send(
                SendStreams::btrfsPaths,
                "btrfs",
                "send",
                "-q",
                "--no-data",
                "-p",
                btrfs.folder(since).orElseThrow().toString(),
                btrfs.folder(SNAPSHOT).orElseThrow().toString());
    }

    @Override
    public Set<Path> names(Tree tree, long inode) throws HostException {
        String prefix = tree.root() + "/";
        return exec.run(
                        call,
                        "btrfs",
                        "inspect-internal",
                        "inode-resolve",
                        Long.toString(inode),
                        tree.root().toString())
                .out()
                .lines()
                .filter(line -> line.startsWith(prefix))
                .map(line -> Tree.path(line.substring(prefix.length()).getBytes(StandardCharsets.UTF_8))
                        .normalize())
                .collect(Collectors.toSet());
    }

    @Override
    public Optional<List<Hints.Range>> ranges(Path path, long inode) throws HostException {
        Optional<String> top = LinuxSnapshotAccess.dataset(root);
        if (top.isEmpty()) {
            return Optional.empty();
        }
        String dataset = SnapshotMounts.childDatasets(root).entrySet().stream()
                .filter(child -> new Tree(root).at(path).startsWith(child.getKey()))
                .map(Map.Entry::getValue)
                .reduce(top.get(), (outer, inner) -> inner);
        if (!byDataset.containsKey(dataset)) {
            byDataset.put(
                    dataset,
                    send(SendStreams::zfsRanges, "zfs", "send", "-i", dataset + "@" + since, dataset + "@" + SNAPSHOT));
        }
        return byDataset.getOrDefault(dataset, Optional.empty()).map(all -> all.getOrDefault(inode, List.of()));
    }

    private <T> Optional<T> send(Parser<T> parser, String... command) throws HostException {
        try {
            store.take(SNAPSHOT, call);
            try (Streaming stream = exec.stream(List.of(command))) {
                Optional<T> changes = parser.parse(stream.output(), cancellation);
                if (changes.isEmpty()) {
                    // Close the pipe to end the command, which keeps the snapshot busy while it runs.
                    stream.output().close();
                }
                stream.end(call);
                return changes;
            }
        } catch (IOException | HostException e) {
            cancellation.check();
            LOG.info(
                    "Comparing all of {} with {}, because its changes cannot be listed: {}", root, since, e.toString());
            return Optional.empty();
        } finally {
            removeSnapshot(store, call);
        }
    }

    static void removeSnapshot(Snapshots store, Call call) throws HostException {
        if (store.names(call).contains(SNAPSHOT)) {
            store.remove(SNAPSHOT, call);
        }
    }
}
