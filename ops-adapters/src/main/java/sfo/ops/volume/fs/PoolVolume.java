package sfo.ops.volume.fs;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ProgressWatch;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.volume.snapshot.ManifestProperties;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Destination;
import sfo.protocol.model.FileNames;

/** A dataset of an imported ZFS pool with its descendants, or a whole pool with all its datasets. */
public final class PoolVolume implements SnapshotVolume {
    /** How often a running scrub is polled. zfs-fuse has no command that waits for a scrub to finish. */
    private static final Poll POLL_INTERVAL = Poll.every(Duration.ofSeconds(1));

    private final Exec exec;
    private final Zfs zfs;
    private final String root;
    private final String pool;
    private final Path point;

    public PoolVolume(Exec exec, Zfs zfs, String root, Path point) {
        this.point = point;
        this.exec = exec;
        this.zfs = zfs;
        this.root = root;
        this.pool = root.split("/", 2)[0];
    }

    /** Returns a runner for ZFS commands on the destination's host. */
    private Zfs at(Destination to) {
        return to.host().isPresent() ? new Zfs(exec, SnapshotVolume.at(to)) : zfs;
    }

    @Override
    public List<String> names(Call call) throws HostException {
        return of(root, zfs.snapshots(root, call));
    }

    /** The names of the dataset's own snapshots, without those of its descendants. */
    private static List<String> of(String dataset, List<String> snapshots) {
        return snapshots.stream()
                .filter(snapshot -> snapshot.startsWith(dataset + "@"))
                .map(snapshot -> snapshot.substring(dataset.length() + 1))
                .toList();
    }

    @Override
    public void take(String name, Call call) throws HostException {
        zfs.snapshot(root + "@" + name, call);
    }

    @Override
    public void remove(String name, Call call) throws HostException {
        zfs.destroySnapshot(root + "@" + name, call);
    }

    @Override
    public List<Child> children(Call call) throws HostException {
        // Ask ZFS for the dataset's mount point. It may differ from the volume's mount point, because a replicated
        // dataset is served through a bind mount.
        String base = zfs.get("mountpoint", root, call) + "/";
        List<Mounts.Mount> mounts = Mounts.all();
        List<Child> children = new ArrayList<>();
        for (String[] row : zfs.table(
                3,
                call,
                "zfs",
                "list",
                "-H",
                "-r",
                "-t",
                "filesystem,volume",
                "-o",
                "name,mountpoint,canmount",
                root)) {
            String name = row[0];
            if (name.equals(root) || row[2].equals("off") || SnapshotMounts.isClone(name)) {
                continue;
            }
            Optional<String> mounted = mounts.stream()
                    .filter(mount -> mount.source().equals(name)
                            && mount.root().equals("/")
                            && mount.point().startsWith(point))
                    .map(mount -> point.relativize(mount.point()).toString())
                    .findFirst();
            Optional<String> configured = Optional.of(row[1])
                    .filter(path -> path.startsWith(base))
                    .map(path -> path.substring(base.length()));
            children.add(new Child(name, mounted.or(() -> configured), mounted.isPresent()));
        }
        return children;
    }

    /**
     * Always empty: zfs-fuse does not expose snapshots, and OpenZFS mounts them on access, which gets in the way of an
     * export.
     */
    @Override
    public Optional<Path> folder(String name) {
        return Optional.empty();
    }

    @Override
    public Map<String, String> mountedDatasets(Call call) throws HostException {
        return children(call).stream()
                .filter(child -> child.visible())
                .collect(Collectors.toMap(
                        child -> child.name().substring(root.length() + 1),
                        child -> child.path().orElseThrow()));
    }

    @Override
    public void check(Destination to, Call call) throws HostException {
        if (to.host().isPresent()) {
            return;
        }
        if (to.text().startsWith(pool + "/")) {
            throw new HostException("destination " + to.text() + ": expected a dataset outside pool " + pool);
        }
        String above = to.text().substring(0, to.text().lastIndexOf('/'));
        if (!zfs.isThere(above, call)) {
            throw new HostException("destination " + to.text() + ": parent dataset " + above
                    + " does not exist; on each appliance, run: zfs create -p " + above);
        }
    }

    @Override
    public List<String> sent(Destination to, Call call) throws HostException {
        Zfs there = at(to);
        return there.isThere(to.text(), call) ? of(to.text(), there.snapshots(to.text(), call)) : List.of();
    }

    /**
     * Sends the snapshot without dataset properties. A copy with the same mountpoint property would be mounted over the
     * volume at the next import.
     */
    @Override
    public void send(String name, Optional<String> since, Destination to, Call call) throws HostException {
        Zfs there = at(to);
        List<String> all = zfs.snapshots(root, call);
        Map<String, String> bases = since.isPresent() ? basesByDataset(all, to, call) : Map.of();
        for (String snapshot : all) {
            if (!snapshot.endsWith("@" + name)) {
                continue;
            }
            String dataset = snapshot.substring(0, snapshot.indexOf('@'));
            String into = to.text() + dataset.substring(root.length());
            Optional<String> from = Optional.ofNullable(bases.get(dataset)).map(base -> dataset + "@" + base);
            if (from.isEmpty() && !dataset.equals(root) && there.isThere(into, call)) {
                // The child was created again, or its base is gone. Keep its earlier copy, and start a new one.
                there.need(call, "zfs", "rename", into, into + "-until-" + name);
                bases = basesByDataset(all, to, call);
            }
            try {
                zfs.send(snapshot, from, there, into, call);
            } catch (HostException e) {
                throw withDamagedFiles(e, call);
            }
            if (dataset.equals(root) && from.isEmpty()) {
                // Make the copy read-only, because a change to it would make the next incremental receive fail.
                there.set("readonly", "on", into, call);
            }
        }
    }

    /** Adds the files that stop every stream, because ZFS cannot leave a file out of one. */
    private HostException withDamagedFiles(HostException failure, Call call) throws HostException {
        List<String> files =
                Zfs.damagedFiles(zfs.run(call, "zpool", "status", "-v", pool).out());
        return files.isEmpty()
                ? failure
                : new HostException(
                        failure.getMessage()
                                + ". A ZFS stream cannot leave out unreadable files, and the pool has these: "
                                + FileNames.shown(files)
                                + ". Restore or delete them, or add a sync with rsync, which copies the other files",
                        failure);
    }

    @Override
    public List<String> bases(String since, Destination to, Call call) throws HostException {
        return basesByDataset(zfs.snapshots(root, call), to, call).values().stream()
                .distinct()
                .toList();
    }

    /** For each dataset, the last snapshot that reached the destination and is still here. */
    private Map<String, String> basesByDataset(List<String> here, Destination to, Call call) throws HostException {
        Map<String, String> bases = new HashMap<>();
        for (String received : at(to).snapshots(to.text(), call)) {
            String source = root + received.substring(to.text().length());
            if (here.contains(source)) {
                bases.put(source.substring(0, source.indexOf('@')), source.substring(source.indexOf('@') + 1));
            }
        }
        return bases;
    }

    @Override
    public void describeSent(String name, CopyManifest manifest, Destination to, Call call) throws HostException {
        new ManifestProperties(at(to)::need, to.text() + "@" + name).write(manifest.text(), call);
    }

    @Override
    public void removeSent(String name, Destination to, Call call) throws HostException {
        at(to).destroySnapshot(to.text() + "@" + name, call);
    }

    @Override
    public String setAside(List<String> names, Destination to, Call call) throws HostException {
        String kept = to.text() + "-until-" + names.get(names.size() - 1);
        at(to).need(call, "zfs", "rename", to.text(), kept);
        return kept;
    }

    @Override
    public String scrub(Call call) throws HostException {
        zfs.beginScrub(pool, call);
        Zfs.Scrub scrub = zfs.scrub(pool, call);
        ProgressWatch watch = call.watch();
        while (scrub.underWay()) {
            call.check("scrubbing pool " + pool);
            POLL_INTERVAL.pause();
            String before = scrub.done();
            scrub = zfs.scrub(pool, call);
            if (!scrub.done().equals(before)) {
                watch.onProgress();
            }
        }
        if (!scrub.clean()) {
            throw new HostException(scrub.text() + "; list the affected files with zpool status -v " + pool
                    + " and restore them from a backup");
        }
        return scrub.text();
    }

    @Override
    public void endScrub(Call call) throws HostException {
        if (zfs.scrub(pool, call).underWay()) {
            zfs.endScrub(pool, call);
        }
    }
}
