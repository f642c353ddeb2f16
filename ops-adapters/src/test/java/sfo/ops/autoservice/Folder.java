package sfo.ops.autoservice;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.volume.snapshot.Place;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.Destination;

/** A directory that stands in for every volume. It has no snapshots, and its scrub runs until it is stopped. */
record Folder(Path root, Exec exec) implements Place {
    @Override
    public Path root(String group, String volume) {
        return root;
    }

    @Override
    public List<Path> sides(String group, String volume) {
        return List.of(root);
    }

    @Override
    public void write(String group, String volume, String path, byte[] content) throws HostException {
        try {
            Durable.write(root.resolve(path), content);
        } catch (IOException e) {
            throw new HostException("cannot write", e);
        }
    }

    @Override
    public Optional<SnapshotVolume> snapshots(String group, String volume) {
        return Optional.of(new LongScrub());
    }

    @Override
    public boolean keepsOwners() {
        return false;
    }

    private final class LongScrub implements SnapshotVolume {
        private HostException none() {
            return new HostException("no snapshots here");
        }

        @Override
        public List<String> names(Call call) throws HostException {
            throw none();
        }

        @Override
        public void take(String name, Call call) throws HostException {
            throw none();
        }

        @Override
        public void remove(String name, Call call) throws HostException {
            throw none();
        }

        @Override
        public Optional<Path> folder(String name) {
            return Optional.empty();
        }

        @Override
        public void check(Destination to, Call call) throws HostException {
            throw none();
        }

        @Override
        public List<String> sent(Destination to, Call call) throws HostException {
            throw none();
        }

        @Override
        public void send(String name, Optional<String> since, Destination to, Call call) throws HostException {
            throw none();
        }

        @Override
        public void removeSent(String name, Destination to, Call call) throws HostException {
            throw none();
        }

        @Override
        public String scrub(Call call) throws HostException {
            return exec.need(call, "sh", "-c", "echo > " + root.resolve("began") + "; exec sleep 25");
        }

        @Override
        public void endScrub(Call call) {
            // The scrub ends with its process.
        }
    }
}
