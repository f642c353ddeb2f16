package sfo.ops.volume.fs;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.ops.volume.snapshot.Snapshots;

/** Gives jobs access to mounted file systems, including the native features of btrfs and ZFS. */
public final class MountedVolumes implements Place {
    private final Exec exec;
    private final Zfs zfs;
    private final BiFunction<String, String, Path> mountPoints;
    private final Below below;

    /** Provides block-level snapshots of a volume, if its engine has them. */
    @FunctionalInterface
    public interface Below {
        Optional<Snapshots> of(String group, String volume) throws HostException;
    }

    public MountedVolumes(Exec exec, BiFunction<String, String, Path> mountPoints, Below below) {
        this(exec, new Zfs(exec, List.of()), mountPoints, below);
    }

    MountedVolumes(Exec exec, Zfs zfs, BiFunction<String, String, Path> mountPoints, Below below) {
        this.below = below;
        this.exec = exec;
        this.zfs = zfs;
        this.mountPoints = mountPoints;
    }

    @Override
    public Path root(String group, String volume) throws HostException {
        Path point = mountPoints.apply(group, volume);
        if (Mounts.at(point).isEmpty()) {
            throw new HostException("volume " + volume + " of group " + group + " is not mounted at " + point);
        }
        return point;
    }

    @Override
    public List<Path> sides(String group, String volume) throws HostException {
        return List.of(root(group, volume));
    }

    @Override
    public void write(String group, String volume, String path, byte[] content) throws HostException {
        Path file = root(group, volume).resolve(path);
        Io.TERSE.run("cannot write " + file, () -> Durable.write(file, content));
    }

    @Override
    public Optional<SnapshotVolume> snapshots(String group, String volume) throws HostException {
        return Mounts.at(mountPoints.apply(group, volume)).flatMap(mount -> switch (mount.type()) {
            case "btrfs" -> Optional.of(new BtrfsVolume(exec, mount.point()));
            case "zfs", "fuse.zfs" -> Optional.of(new PoolVolume(exec, zfs, mount.source(), mount.point()));
            default -> Optional.empty();
        });
    }

    @Override
    public Optional<? extends Snapshots> anySnapshots(String group, String volume) throws HostException {
        Optional<SnapshotVolume> own = snapshots(group, volume);
        return own.isPresent() ? own : below.of(group, volume);
    }

    @Override
    public boolean keepsOwners() {
        return true;
    }

    @Override
    public List<String> foreignMounts(String group, String volume) throws HostException {
        Path root = Mounts.real(root(group, volume));
        String source = Mounts.at(root).map(Mounts.Mount::source).orElse("");
        return Mounts.within(root).stream()
                .filter(mount -> !mount.source().startsWith(source + "/")
                        && !mount.source().startsWith(source + "@"))
                .map(mount -> root.relativize(mount.point()).toString())
                .filter(path -> !path.isEmpty() && !path.startsWith(".sfo/"))
                .toList();
    }
}
