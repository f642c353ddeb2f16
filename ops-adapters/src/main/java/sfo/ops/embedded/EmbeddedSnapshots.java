package sfo.ops.embedded;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.snapshot.SnapshotAccess;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.ops.volume.snapshot.Snapshots;

/** Simulates a mounted snapshot with a symbolic link, and the mirror by copying the volume. */
record EmbeddedSnapshots(EmbeddedHost host) implements SnapshotAccess {
    @Override
    public Optional<Path> root(String group, String volume) throws HostException {
        var id = new Volumes.VolumeId(group, volume);
        return host.act(
                () -> host.mounts().isMounted(id) ? Optional.of(host.volumes().data(id)) : Optional.empty());
    }

    @Override
    public Instant takenAt(Snapshots store, Path root, String id, Call call) throws IOException {
        return Files.getLastModifiedTime(root.resolve(SnapshotVolume.FOLDER).resolve(id))
                .toInstant();
    }

    @Override
    public void mount(Snapshots store, Path root, String id, Path point, Call call) throws IOException {
        bind(root.resolve(SnapshotVolume.FOLDER).resolve(id), point, call);
    }

    @Override
    public void bind(Path directory, Path point, Call call) throws IOException {
        Files.createSymbolicLink(point, directory.toAbsolutePath());
    }

    /** Needs no protection against symbolic links, because embedded clients cannot create them. */
    @Override
    public void confine(Path root, Path point, Call call) throws IOException {
        bind(root, point, call);
    }

    @Override
    public boolean isMounted(Path point) {
        return Files.isSymbolicLink(point);
    }

    @Override
    public void unmount(Path point, Call call) throws IOException {
        Files.deleteIfExists(point);
    }

    @Override
    public void evict(Path root, Call call) throws IOException {
        for (String name : Disk.names(root.resolveSibling(""))) {
            if (name.startsWith(root.getFileName() + "@")) {
                unmount(root.resolveSibling(name), call);
            }
        }
    }

    @Override
    public void flush(String group, String volume, Call call) throws HostException {
        List<Path> sides = new EmbeddedVolumes(host).sides(group, volume);
        host.change(() -> {
            for (Path replica : sides.subList(1, sides.size())) {
                Disk.copyTree(sides.get(0), replica);
            }
        });
    }
}
