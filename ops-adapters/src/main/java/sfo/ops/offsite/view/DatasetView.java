package sfo.ops.offsite.view;

import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.PoolVolume;
import sfo.ops.volume.fs.SnapshotMounts;
import sfo.ops.volume.fs.Zfs;

/** A temporary snapshot of a ZFS volume, mounted with its child datasets. */
record DatasetView(Exec exec, Zfs zfs, Path root, String snapshot) {
    Path open(Call call) throws HostException {
        close(call); // Remove any snapshot that another appliance has left behind.
        String dataset = Mounts.at(root)
                .orElseThrow(() -> new HostException(root + " is not mounted"))
                .source();
        new PoolVolume(exec, zfs, dataset, root).take(snapshot, call);
        return new SnapshotMounts(exec, zfs)
                .dataset(dataset, root, snapshot, SnapshotMounts.point(root, snapshot), call);
    }

    void close(Call call) throws HostException {
        SnapshotMounts mounts = new SnapshotMounts(exec, zfs);
        mounts.unmount(SnapshotMounts.point(root, snapshot), call);
        Optional<String> dataset = Mounts.at(root).map(Mounts.Mount::source);
        if (dataset.isPresent() && zfs.isThere(dataset.get() + "@" + snapshot, call)) {
            mounts.removeStaleClones(dataset.get(), origin -> origin.endsWith("@" + snapshot), call);
            zfs.needFree(call, "zfs", "destroy", "-r", dataset.get() + "@" + snapshot);
        }
    }
}
