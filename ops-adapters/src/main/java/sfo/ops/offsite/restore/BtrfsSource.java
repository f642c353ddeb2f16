package sfo.ops.offsite.restore;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies.Check;
import sfo.ops.api.SiteCopies.Copy;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.RsyncCopy;
import sfo.ops.offsite.ScratchDirectory;
import sfo.ops.offsite.StateSecrets;
import sfo.ops.server.RunFiles;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.volume.btrfs.SubvolumeTree;
import sfo.ops.volume.fs.BtrfsVolume;
import sfo.ops.volume.snapshot.SnapServices;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.Destination;

/**
 * Restores from snapshots that {@code btrfs receive} created. They are copied with rsync, because a btrfs stream cannot
 * be received into the root of a mounted volume.
 */
record BtrfsSource(Exec exec, String location) implements CopySource {
    private Destination at() {
        return Destination.parse(location);
    }

    private RsyncCopy files(String snapshot) {
        String host = location.substring("btrfs://".length(), location.indexOf('/', "btrfs://".length()));
        return new RsyncCopy(
                exec, Destination.parse((host.isEmpty() ? "" : host + ":") + at().text() + "/" + snapshot));
    }

    @Override
    public List<Copy> find(Call call) throws HostException {
        return newestFirst(false, call);
    }

    @Override
    public List<Copy> states(Call call) throws HostException {
        return newestFirst(true, call).reversed();
    }

    private List<Copy> newestFirst(boolean all, Call call) throws HostException {
        Set<String> services = new HashSet<>();
        List<Copy> copies = new ArrayList<>();
        for (String snapshot : CopySource.newestFirst(new BtrfsVolume(exec, Path.of(at().text())).sent(at(), call))) {
            String service = snapshot.substring(
                    0, snapshot.length() - SnapServices.time(snapshot).length() - 1);
            if (services.add(service) || all) {
                files(snapshot)
                        .manifest(RsyncCopy.streamManifest(service), call)
                        .ifPresent(manifest -> copies.add(new Copy(location, snapshot, manifest)));
            }
        }
        return copies;
    }

    /** The paths of the subvolumes that were sent beside the snapshot. */
    private List<String> children(Copy copy, Call call) throws HostException {
        try (ScratchDirectory scratch = ScratchDirectory.create()) {
            files(copy.snapshot()).fetch(List.of(SubvolumeTree.CHILDREN), scratch.path(), call);
            return Stream.of(RunFiles.read(scratch.path().resolve(SubvolumeTree.CHILDREN))
                            .split("\0"))
                    .filter(child -> !child.isEmpty())
                    .toList();
        }
    }

    private List<Destination> nested(Copy copy, Call call) throws HostException {
        return children(copy, call).isEmpty()
                ? List.of()
                : List.of(files(copy.snapshot() + BtrfsVolume.NESTED).at());
    }

    @Override
    public void fetch(Copy copy, String path, Path into, boolean acceptLoss, Cancellation cancellation, Call call)
            throws HostException {
        requireWhole(acceptLoss ? List.of() : check(copy, call).defects());
        files(copy.snapshot()).download(nested(copy, call), into, RsyncCopy.onlyBelow(path), call);
    }

    /**
     * Checks only that the snapshot and its subvolumes are still there and read-only. A received snapshot is always complete, and btrfs verifies its
     * checksums on reading.
     */
    @Override
    public Check check(Copy copy, Call call) throws HostException {
        List<String> defects = new ArrayList<>();
        if (!exec.need(call, readOnlyQuery(copy.snapshot()), "").contains("ro=true")) {
            defects.add("snapshot " + copy.snapshot() + " was made writable, so it may have been changed");
        }
        for (String child : children(copy, call)) {
            String name = copy.snapshot() + BtrfsVolume.NESTED + "/" + child;
            if (!exec.run(call, readOnlyQuery(name), "").out().contains("ro=true")) {
                defects.add("snapshot " + name + " is missing, or was made writable");
            }
        }
        return new Check(defects, List.of());
    }

    private List<String> readOnlyQuery(String name) {
        List<String> argv = new ArrayList<>(SnapshotVolume.at(at()));
        argv.addAll(
                List.of("btrfs", "property", "get", "-ts", BtrfsVolume.quoted(at(), at().text() + "/" + name), "ro"));
        return argv;
    }

    @Override
    public void restore(Copy copy, CopySource.Target target, Call call) throws HostException {
        RsyncCopy files = files(copy.snapshot());
        files.download(nested(copy, call), target.root(), target.options(), call);
        try (ScratchDirectory scratch = ScratchDirectory.create()) {
            files.fetch(
                    StateSecrets.DIRECTORIES.stream()
                            .map(directory -> ".sfo/" + directory + "/*")
                            .toList(),
                    scratch.path(),
                    call);
            StateSecrets.copy(scratch.path().resolve(".sfo"), target.root().resolve(".sfo"));
        }
    }
}
