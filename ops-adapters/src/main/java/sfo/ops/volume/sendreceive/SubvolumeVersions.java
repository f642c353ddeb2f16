package sfo.ops.volume.sendreceive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.ProgressWatch;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Streaming;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.btrfs.SubvolumeTree;
import sfo.ops.volume.snapshot.SnapServices;
import sfo.ops.volume.snapshot.SnapshotVolume;

/**
 * The versions (auto-snap snapshots) of a btrfs subvolume. A primary keeps them in the subvolume's {@code .snapshots}
 * directory. A replica has no writable subvolume, so it stores them beside the replication snapshots.
 *
 * <p>When the role changes, the versions are moved one by one. Replacing the whole {@code .snapshots} directory would
 * break replication: a former primary's snapshots have placeholders in that directory, so that appliance could not
 * apply a stream that removes the directory.
 */
final class SubvolumeVersions implements Versions {
    private static final Logger LOG = LoggerFactory.getLogger(SubvolumeVersions.class);

    /**
     * How long a promotion waits for the versions to be moved into the volume. Any that remain are moved in the
     * background.
     */
    private static final Duration RESTORE_WAIT = Duration.ofMillis(500);

    /**
     * For each volume, the thread that is allowed to move versions into it. The map is static because instances of this
     * class are short-lived.
     */
    private static final Map<Path, Thread> RESTORING = new ConcurrentHashMap<>();

    /** Held while one version is moved. The lock is fair, so a demotion waits for at most one move. */
    private static final ReentrantLock MOVING = new ReentrantLock(true);

    private final Exec exec;
    private final Path volume;
    private final Path replication;
    private final Path home;
    private final Path live;
    private final Path stored;
    private final Path incoming;
    private final Path marks;

    /** @param replication the directory of the replication snapshots */
    SubvolumeVersions(Exec exec, Path volume, Path replication) {
        this.exec = exec;
        this.volume = volume;
        this.replication = replication;
        this.home = replication.resolveSibling(replication.getFileName() + "@versions");
        this.live = volume.resolve(SnapshotVolume.FOLDER);
        this.stored = home.resolve("snapshots");
        this.incoming = home.resolve("incoming");
        this.marks = home.resolve("shared");
    }

    @Override
    public List<String> names(Call call) throws HostException {
        return Stream.concat(list(live).stream(), list(stored).stream())
                .filter(SnapServices::isAutomatic)
                .distinct()
                .toList();
    }

    @Override
    public Set<String> shared(Call call) throws HostException {
        return Set.copyOf(list(marks));
    }

    @Override
    public void markShared(String version, Call call) throws HostException {
        Io.TERSE.run("cannot update " + marks, () -> {
            Files.write(Files.createDirectories(marks).resolve(version), new byte[0]);
            Set<String> present = Set.copyOf(names(call));
            for (String mark : list(marks)) {
                if (!present.contains(mark)) {
                    Files.delete(marks.resolve(mark));
                }
            }
        });
    }

    /** Returns the versions newest first, so that each differs little from the one sent before it. */
    @Override
    public List<String> sendable(String common, Optional<String> next, Call call) throws HostException {
        return newestFirst(live);
    }

    private static List<String> newestFirst(Path directory) throws HostException {
        return list(directory).stream()
                .filter(SnapServices::isAutomatic)
                .sorted(Comparator.comparing(SnapServices::time).reversed())
                .toList();
    }

    @Override
    public Streaming send(String version, String common, Optional<String> previous) throws HostException {
        Path parent = previous.map(live::resolve).orElse(replication.resolve(common));
        return exec.stream(List.of(
                "btrfs",
                "send",
                "-q",
                "-p",
                parent.toString(),
                live.resolve(version).toString()));
    }

    @Override
    public Streaming sendAfter(String next, String common, String previous) throws HostException {
        Path snapshot = replication.resolve(SnapshotStore.unfinished(next));
        return exec.stream(
                List.of("btrfs", "send", "-q", "-p", replication.resolve(common).toString(), snapshot.toString()));
    }

    /**
     * btrfs accepts a truncated stream. A version is therefore received into a staging directory, and copied to its
     * final place only after the transport has confirmed that the stream is complete.
     */
    @Override
    public void receive(String version, SnapshotStore.Source stream, Call call) throws IOException, HostException {
        makeDirectory(stored);
        makeDirectory(incoming);
        // The transfer does not count against the call's deadline, because the link has its own timeout.
        ProgressWatch transfer = call.watch();
        try (Streaming receive = exec.stream(List.of("btrfs", "receive", "-q", incoming.toString()))) {
            stream.into(receive);
            transfer.onProgress();
        } catch (HostException e) {
            transfer.onProgress();
            // The transfer might have filled the pool, and replication needs the space at once. Delete the partial
            // snapshot, and wait until btrfs has freed the space in the background.
            deleteSnapshots(incoming, call);
            exec.need(call, "btrfs", "filesystem", "sync", incoming.toString());
            exec.need(call, "btrfs", "subvolume", "sync", incoming.toString());
            throw e;
        }
        copy(incoming.resolve(version), stored.resolve(version), call);
    }

    @Override
    public void remove(String version, Call call) throws HostException {
        if (Files.exists(stored.resolve(version))) {
            new SubvolumeTree(exec, stored.resolve(version)).delete(call);
        }
        delete(marks.resolve(version));
    }

    @Override
    public void discardInterrupted(Call call) throws HostException {
        deleteSnapshots(incoming, call);
    }

    @Override
    public void endReceiving(Call call) throws HostException {
        deleteSnapshots(incoming, call);
    }

    /**
     * Updates the access times of the files that a transfer will read. Call this before taking a snapshot. With
     * relatime, the first read of a file modifies the volume, and a modification after the snapshot would look like
     * unreplicated data.
     */
    void updateAccessTimes() throws HostException {
        for (String version : list(live)) {
            var _ = SnapServices.took(volume, version);
        }
    }

    /** Starts to move the stored versions into the volume, which has become writable. */
    void restore() throws HostException {
        if (list(stored).isEmpty()) {
            return;
        }
        Thread thread = new Thread(this::restoreAll, "versions of " + volume);
        thread.setDaemon(true);
        RESTORING.put(volume, thread);
        thread.start();
        try {
            thread.join(RESTORE_WAIT.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("the agent is shutting down", e);
        }
    }

    private void restoreAll() {
        try {
            for (String version : newestFirst(stored)) {
                MOVING.lock();
                try {
                    if (!Thread.currentThread().equals(RESTORING.get(volume))) {
                        return;
                    }
                    makeDirectory(live);
                    move(stored.resolve(version), live.resolve(version), Call.within(SnapshotReceiver.COMMAND));
                } finally {
                    MOVING.unlock();
                }
            }
        } catch (HostException e) {
            // Serve the volume without the remaining versions. The next promotion tries again.
            LOG.warn("Cannot move the snapshots in {} to {}: {}", stored, live, e.getMessage());
        }
    }

    void stopRestoring() {
        if (!RESTORING.containsKey(volume)) {
            return;
        }
        MOVING.lock();
        try {
            RESTORING.remove(volume);
        } finally {
            MOVING.unlock();
        }
    }

    /** Moves the versions out of the volume, which is about to be deleted or set aside. */
    void store(Call call) throws HostException {
        stopRestoring();
        for (String version : list(live)) {
            Path snapshot = live.resolve(version);
            // Skip a version that has nested subvolumes, because moving copies it, and the copy would lack them.
            if (SnapServices.took(volume, version)
                    && isSubvolume(snapshot)
                    && new SubvolumeTree(exec, snapshot).children(call).isEmpty()) {
                makeDirectory(stored);
                move(snapshot, stored.resolve(version), call);
            }
        }
    }

    /** Deletes the versions and marker files that are stored outside the volume. */
    void deleteAll(Call call) throws HostException {
        deleteSnapshots(incoming, call);
        deleteSnapshots(stored, call);
        for (String mark : list(marks)) {
            delete(marks.resolve(mark));
        }
        for (Path directory : List.of(incoming, stored, marks, home)) {
            delete(directory);
        }
    }

    private void deleteSnapshots(Path directory, Call call) throws HostException {
        for (String name : list(directory)) {
            new SubvolumeTree(exec, directory.resolve(name)).delete(call);
        }
    }

    /** Creates a directory, but never the volume itself, which must be a subvolume. */
    private void makeDirectory(Path directory) throws HostException {
        Io.TERSE.run("cannot create " + directory, () -> {
            if (directory.startsWith(home)) {
                Files.createDirectories(directory);
            } else if (!Files.isDirectory(directory)) {
                Files.createDirectory(directory);
            }
        });
    }

    /**
     * Moves a version by copying and deleting it, because a read-only subvolume cannot be renamed into another
     * directory.
     */
    private void move(Path from, Path to, Call call) throws HostException {
        copy(from, to, call);
        exec.need(call, "btrfs", "subvolume", "delete", from.toString());
    }

    private void copy(Path from, Path to, Call call) throws HostException {
        if (!isSubvolume(to)) {
            delete(to); // An interrupted promotion may have left a placeholder.
            exec.need(call, "btrfs", "subvolume", "snapshot", "-r", from.toString(), to.toString());
        }
    }

    private static void delete(Path path) throws HostException {
        Io.TYPED.run("cannot remove " + path, () -> Files.deleteIfExists(path));
    }

    private static boolean isSubvolume(Path path) throws HostException {
        return Io.TERSE.get(
                "cannot inspect " + path,
                () -> Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)
                        && SubvolumeTree.ROOT.equals(Files.getAttribute(path, "unix:ino")));
    }

    private static List<String> list(Path directory) throws HostException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        return RunFiles.list(directory).stream()
                .map(each -> String.valueOf(each.getFileName()))
                .sorted()
                .toList();
    }
}
