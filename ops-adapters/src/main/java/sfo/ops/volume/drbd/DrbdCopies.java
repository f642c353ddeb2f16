package sfo.ops.volume.drbd;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Comparison.LocalCopy;
import sfo.ops.volume.PointInTimeCopy;
import sfo.ops.volume.SnapshotImages;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdLayer;
import sfo.ops.volume.drbd.kernel.DrbdLayer.Use;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;

/** The copies of a managed volume that drills and jobs take, from snapshots of its {@link DrbdLayer}. */
record DrbdCopies(Exec exec, VolumeLock lock, RecordFile file, Drbdadm drbdadm, DrbdDisk local) {

    /** @param served whether to copy the primary, whose file system is frozen meanwhile. Otherwise the replica is copied */
    PointInTimeCopy pointInTime(Volume volume, boolean served, Path scratch, Path run) {
        Use use = served ? Use.SYNC : Use.DRILL;
        Path store = scratch.resolve("changed");
        return new PointInTimeCopy() {
            @Override
            public Path disk() {
                return run.resolve("disk");
            }

            @Override
            public void take(Call call) throws HostException {
                link(
                        disk(),
                        served ? ofPrimary(volume, use, store, call) : lock.get(() -> ofReplica(volume, store, call)));
            }

            @Override
            public String source() throws HostException {
                return served
                        ? "primary"
                        : file.record()
                                .map(record -> record.role() + " " + record.sync() + " " + record.session())
                                .orElse("");
            }

            @Override
            public void drop(Call call) throws HostException {
                lock.run(() -> {
                    DrbdFiles.delete(disk());
                    local.layer(volume).drop(use, call);
                });
            }
        };
    }

    SnapshotImages.Source images(Volume volume) {
        Path store = file.sibling("changed");
        return new SnapshotImages.Source() {
            @Override
            public void copyTo(Backing image, Call call) throws HostException {
                image.make();
                Path device = ofPrimary(volume, Use.IMAGE, store, call);
                exec.tell(
                        call,
                        Bundled.DISK_IO.path(),
                        "copy",
                        device.toString(),
                        image.path().toString());
                abandon(call);
            }

            @Override
            public void abandon(Call call) throws HostException {
                lock.run(() -> {
                    local.layer(volume).drop(Use.IMAGE, call);
                    DrbdFiles.delete(store);
                });
            }
        };
    }

    Optional<LocalCopy> localCopy(Volume volume) throws HostException {
        Optional<Path> disk = local.backing(volume);
        // A primary without its disk is served from the replica, so its own copy is stale.
        if (disk.isEmpty() || file.record().isEmpty() || drbdadm.was(now -> now.isPrimary() && !now.isConsistent())) {
            return Optional.empty();
        }
        return Optional.of(
                new LocalCopy(new Backing(disk.get(), volume), Drbdadm.managedDevice(volume), freeze(volume), file));
    }

    List<Long> sums(Volume volume, long first, int count, Call call) throws HostException {
        return local.below(volume, call).sums(first, count, call);
    }

    private FileSystemFreeze freeze(Volume volume) {
        return new FileSystemFreeze(local.suspension("frozen"), () -> Drbdadm.managedDevice(volume));
    }

    private Path ofPrimary(Volume volume, Use use, Path store, Call call) throws HostException {
        return freeze(volume)
                .during(call, () -> lock.get(() -> local.layer(volume).take(use, sizeOf(volume), store, call)));
    }

    private Path ofReplica(Volume volume, Path store, Call call) throws HostException {
        if (drbdadm.status(volume, call).filter(DrbdStatus::hasEveryWrite).isEmpty()) {
            throw new HostException("the replica of volume " + volume.name() + " is not up to date");
        }
        return local.layer(volume).take(Use.DRILL, sizeOf(volume), store, call);
    }

    private static void link(Path link, Path device) throws HostException {
        Io.TYPED.run("cannot create " + link, () -> {
            Files.createDirectories(link.resolveSibling(""));
            Files.createSymbolicLink(link, device);
        });
    }

    /** The size of the DRBD device, excluding the metadata at the end of the disk. */
    private static long sizeOf(Volume volume) {
        return ManagedDrbd.deviceBytes(volume.bytes());
    }
}
