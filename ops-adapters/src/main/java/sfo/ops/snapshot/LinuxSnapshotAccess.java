package sfo.ops.snapshot;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.snapshot.files.Hints;
import sfo.ops.snapshot.files.Inode;
import sfo.ops.snapshot.files.Tree;
import sfo.ops.volume.SnapshotImages;
import sfo.ops.volume.btrfs.SubvolumeTree;
import sfo.ops.volume.fs.BtrfsVolume;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.SnapshotMounts;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.model.Reason;

/** Accesses btrfs snapshots, ZFS snapshots and snapshot images on a Linux host. */
public final class LinuxSnapshotAccess implements SnapshotAccess {
    private static final Poll POLL = Poll.every(Duration.ofMillis(100));

    /** A group's running servers. */
    @FunctionalInterface
    public interface Servers {
        /**
         * Whether the servers have taken offline exactly the resources that are being restored. If not, requests an
         * update.
         */
        boolean areCurrent(String group, List<String> resources) throws HostException;

        /** See {@link SnapshotAccess#initiators}. */
        default List<String> initiators(String group, Path lun, Call call) throws HostException {
            return List.of();
        }

        /** See {@link SnapshotAccess#setRights}. */
        default List<Reason> setRights(SnapshotRestore request, Call call) throws HostException {
            return List.of();
        }
    }

    private final Exec exec;
    private final Zfs zfs;
    private final SnapshotMounts mounts;
    private final BiFunction<String, String, Path> mountPoints;
    private final Servers servers;

    public LinuxSnapshotAccess(Exec exec, BiFunction<String, String, Path> mountPoints, Servers servers) {
        this.exec = exec;
        this.zfs = new Zfs(exec, List.of());
        this.mounts = new SnapshotMounts(exec, zfs);
        this.mountPoints = mountPoints;
        this.servers = servers;
    }

    @Override
    public Optional<Path> root(String group, String volume) throws HostException {
        Path point = mountPoints.apply(group, volume);
        return Mounts.at(point).map(mount -> point);
    }

    static Optional<String> dataset(Path root) throws HostException {
        return Mounts.at(root).filter(mount -> mount.type().endsWith("zfs")).map(Mounts.Mount::source);
    }

    @Override
    public boolean isSnapshot(Snapshots store, String id) throws IOException {
        return !id.equals(SendHints.SNAPSHOT)
                && (!(store instanceof BtrfsVolume btrfs)
                        || Inode.of(btrfs.folder(id).orElseThrow()).number() == SubvolumeTree.ROOT);
    }

    @Override
    public Instant takenAt(Snapshots store, Path root, String id, Call call) throws HostException {
        if (store instanceof BtrfsVolume btrfs) {
            String shown = exec.need(
                    call,
                    "btrfs",
                    "subvolume",
                    "show",
                    btrfs.folder(id).orElseThrow().toString());
            Matcher time = Pattern.compile("Creation time:\\s+(\\d.*)").matcher(shown);
            if (!time.find()) {
                throw new HostException("btrfs subvolume show printed no creation time for snapshot " + id);
            }
            return DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss Z").parse(time.group(1), Instant::from);
        }
        return Instant.ofEpochSecond(zfs.number("creation", dataset(root).orElseThrow() + "@" + id, call));
    }

    @Override
    public void mount(Snapshots store, Path root, String id, Path point, Call call) throws HostException {
        if (store instanceof SnapshotImages images) {
            mounts.image(images.file(id), images.volume().fileSystem(), point, call);
        } else if (store instanceof BtrfsVolume btrfs) {
            bind(btrfs.folder(id).orElseThrow(), point, call);
        } else {
            mounts.dataset(dataset(root).orElseThrow(), root, id, point, call);
        }
    }

    @Override
    public void bind(Path directory, Path point, Call call) throws HostException {
        mounts.bind(directory, point, call);
    }

    @Override
    public void confine(Path root, Path point, Call call) throws HostException {
        mounts.confine(root, point, call);
    }

    @Override
    public boolean isMounted(Path point) throws HostException {
        return Files.exists(point) && Mounts.at(point).isPresent();
    }

    @Override
    public void unmount(Path point, Call call) throws HostException {
        mounts.unmount(point, call);
    }

    @Override
    public void evict(Path root, Call call) throws HostException {
        mounts.evict(root, call);
    }

    @Override
    public void cleanUp(Snapshots store, Path root, Call call) throws HostException {
        Optional<String> dataset = dataset(root);
        if (dataset.isPresent()) {
            mounts.removeStaleClones(dataset.get(), call);
        }
        SendHints.removeSnapshot(store, call);
    }

    @Override
    public Set<Path> mountsBelow(Path directory) throws HostException {
        Path real = Mounts.real(directory);
        return Mounts.within(real).stream()
                .map(Mounts.Mount::point)
                .filter(point -> !point.equals(real))
                .map(point -> Tree.TOP.resolve(real.relativize(point)))
                .collect(Collectors.toSet());
    }

    @Override
    public Hints hints(Snapshots store, Path root, String id, Cancellation cancellation, Call call) {
        return new SendHints(exec, store, root, id, cancellation, call);
    }

    @Override
    public List<String> initiators(String group, Path lun, Call call) throws HostException {
        return servers.initiators(group, lun, call);
    }

    @Override
    public List<Reason> setRights(SnapshotRestore request, Call call) throws HostException {
        return servers.setRights(request, call);
    }

    @Override
    public void flush(String group, String volume, Call call) throws HostException {
        Path root = mountPoints.apply(group, volume);
        Optional<String> dataset = dataset(root);
        if (dataset.isPresent()) {
            // Flush by setting a property, which commits the whole pool. syncfs would not work, because zfs-fuse
            // ignores it.
            zfs.set("sfo:flushed", Instant.now().toString(), dataset.get(), call);
        } else {
            exec.need(call, "sync", "--file-system", root.toString());
        }
    }

    @Override
    public void awaitServers(String group, List<String> resources, Cancellation cancellation, Call call)
            throws HostException {
        POLL.until(
                call,
                "waiting for the servers of " + String.join(", ", resources) + "; see: sfo status " + group,
                () -> {
                    if (servers.areCurrent(group, resources)) {
                        return true;
                    }
                    cancellation.check();
                    return false;
                });
    }
}
