package sfo.ops.volume.sendreceive;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Streaming;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.snapshot.SnapServices;

/**
 * The versions (auto-snap snapshots) of a ZFS dataset. ZFS receives snapshots only in the order in which they were
 * taken, so each version is sent as an intermediate step between two replication snapshots.
 */
record DatasetVersions(Zfs zfs, String dataset, ZfsDataset store) implements Versions {
    private static final String SHARED = "sfo:shared";

    private static boolean isVersion(String name) {
        return !name.startsWith(ZfsDataset.SNAPSHOT) && SnapServices.isAutomatic(name);
    }

    private String at(String version) {
        return dataset + "@" + version;
    }

    @Override
    public List<String> names(Call call) throws HostException {
        return store.all(dataset, call).stream()
                .filter(DatasetVersions::isVersion)
                .toList();
    }

    @Override
    public Set<String> shared(Call call) throws HostException {
        return zfs
                .table(2, call, "zfs", "list", "-H", "-r", "-d", "1", "-t", "snapshot", "-o", "name," + SHARED, dataset)
                .stream()
                .filter(row -> row[1].equals("yes"))
                .map(row -> row[0].substring(row[0].indexOf('@') + 1))
                .filter(DatasetVersions::isVersion)
                .collect(Collectors.toSet());
    }

    @Override
    public void markShared(String version, Call call) throws HostException {
        zfs.set(SHARED, "yes", at(version), call);
    }

    @Override
    public List<String> sendable(String common, Optional<String> next, Call call) throws HostException {
        if (next.isEmpty()) {
            return List.of();
        }
        String end = ZfsDataset.SNAPSHOT + SnapshotStore.unfinished(next.get());
        return store.all(dataset, call).stream()
                .dropWhile(name -> !name.equals(ZfsDataset.SNAPSHOT + common))
                .takeWhile(name -> !name.equals(end))
                .filter(DatasetVersions::isVersion)
                .toList();
    }

    @Override
    public Streaming send(String version, String common, Optional<String> previous) throws HostException {
        return zfs.stream("zfs", "send", "-i", at(previous.orElse(ZfsDataset.SNAPSHOT + common)), at(version));
    }

    @Override
    public Streaming sendAfter(String next, String common, String previous) throws HostException {
        return send(ZfsDataset.SNAPSHOT + SnapshotStore.unfinished(next), common, Optional.of(previous));
    }

    @Override
    public void receive(String version, SnapshotStore.Source stream, Call call) throws IOException, HostException {
        store.requireReplica(call);
        try (Streaming receive = zfs.stream("zfs", "receive", "-u", at(version))) {
            stream.into(receive);
        }
    }

    @Override
    public void remove(String version, Call call) throws HostException {
        zfs.needFree(call, "zfs", "destroy", "-d", at(version));
    }

    /**
     * Rolls the dataset back to the last replication snapshot, unless that would destroy a snapshot of another tool.
     */
    @Override
    public void discardInterrupted(Call call) throws HostException {
        List<String> all = store.all(dataset, call);
        int last = all.size() - 1;
        while (last >= 0 && (isVersion(all.get(last)) || isUnfinished(all.get(last)))) {
            last--;
        }
        if (last >= 0
                && all.get(last).startsWith(ZfsDataset.SNAPSHOT)
                && all.subList(last, all.size()).stream().anyMatch(DatasetVersions::isVersion)
                && !store.exists(call)) {
            zfs.needFree(call, "zfs", "rollback", "-r", at(all.get(last)));
        }
    }

    static boolean isUnfinished(String name) {
        return name.startsWith(ZfsDataset.SNAPSHOT) && name.endsWith(SnapshotStore.UNFINISHED);
    }
}
