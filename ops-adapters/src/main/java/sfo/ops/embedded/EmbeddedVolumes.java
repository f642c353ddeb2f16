package sfo.ops.embedded;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.embedded.Volumes.VolumeId;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.Destination;

/** The embedded volumes for jobs. A snapshot is a copy, and a scrub reads every file. */
record EmbeddedVolumes(EmbeddedHost host) implements Place {
    @Override
    public Path root(String group, String volume) throws HostException {
        return host.act(() -> host.mounts().root(new VolumeId(group, volume)));
    }

    /** The volume's root, and that of its replica while the mirror is replicating. */
    @Override
    public List<Path> sides(String group, String volume) throws HostException {
        root(group, volume); // Fails unless the volume is mounted.
        VolumeId id = new VolumeId(group, volume);
        return host.act(() -> host.volumes().sides(id, host.volumes().settle(id)));
    }

    @Override
    public void write(String group, String volume, String path, byte[] content) throws HostException {
        host.change(() -> {
            for (Path side : each(group, volume)) {
                Disk.replace(Volumes.inside(side, path), content);
            }
        });
    }

    private List<Path> each(String group, String volume) throws IOException {
        try {
            return sides(group, volume);
        } catch (HostException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public Optional<SnapshotVolume> snapshots(String group, String volume) {
        return Optional.of(copies(group, volume));
    }

    /** Simulates snapshots with full copies. */
    private SnapshotVolume copies(String group, String volume) {
        return new SnapshotVolume() {
            @Override
            public List<String> names(Call call) throws HostException {
                Path folder = root(group, volume).resolve(FOLDER);
                return host.act(() -> Files.isDirectory(folder) ? Disk.names(folder) : List.of());
            }

            @Override
            public void take(String name, Call call) throws HostException {
                host.change(() -> {
                    for (Path side : each(group, volume)) {
                        Path made = Volumes.inside(side, FOLDER + "/" + name);
                        if (Files.exists(made)) {
                            throw new IOException(made + " already exists");
                        }
                        Files.createDirectories(made);
                        // Disk.names omits the agent's own entries, which start with a dot.
                        for (String each : Disk.names(side)) {
                            Disk.copyTree(side.resolve(each), made.resolve(each));
                        }
                    }
                });
            }

            @Override
            public void remove(String name, Call call) throws HostException {
                host.change(() -> {
                    for (Path side : each(group, volume)) {
                        Disk.deleteTree(Volumes.inside(side, FOLDER + "/" + name));
                    }
                });
            }

            @Override
            public Optional<Path> folder(String name) {
                // Copying from a simulated snapshot has no advantage.
                return Optional.empty();
            }

            @Override
            public void check(Destination to, Call call) throws HostException {
                throw new HostException("destination " + to.text()
                        + ": expected a directory for rsync, because embedded volumes cannot send snapshot streams");
            }

            @Override
            public List<String> sent(Destination to, Call call) throws HostException {
                check(to, call);
                return List.of();
            }

            @Override
            public void send(String name, Optional<String> since, Destination to, Call call) throws HostException {
                check(to, call);
            }

            @Override
            public void removeSent(String name, Destination to, Call call) throws HostException {
                check(to, call);
            }

            @Override
            public String scrub(Call call) throws HostException {
                Path root = root(group, volume);
                return host.act(() -> {
                    long bytes = 0;
                    List<Path> all;
                    try (Stream<Path> walk = Files.walk(root)) {
                        all = walk.filter(Files::isRegularFile).toList();
                    }
                    for (Path file : all) {
                        bytes += Files.readAllBytes(file).length;
                    }
                    return bytes + " bytes read, no errors";
                });
            }

            @Override
            public void endScrub(Call call) {
                // A simulated scrub ends at once.
            }
        };
    }

    @Override
    public boolean keepsOwners() {
        return false;
    }
}
