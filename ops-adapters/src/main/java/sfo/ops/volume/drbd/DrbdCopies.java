package sfo.ops.volume.drbd;

import java.nio.file.Files;
import java.nio.file.Path;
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
import sfo.ops.volume.drbd.commands.DrbdHost;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.kernel.DrbdLayer;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.Action;
import sfo.ops.volume.drbd.rules.Action.Use;
import sfo.ops.volume.drbd.rules.Provisioning;
import sfo.ops.volume.drbd.rules.Rule;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.StateFiles;
import sfo.protocol.model.Volume;

/** The copies of a managed volume that drills and jobs take, from snapshots of its {@link DrbdLayer}. */
record DrbdCopies(Exec exec, VolumeLock lock, RecordFile file, Drbdadm drbdadm, DrbdDisk local, DrbdHost host) {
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
                Path device = served ? ofPrimary(volume, use, store, call) : snapshot(volume, use, store, call);
                Io.TYPED.run("cannot create " + disk(), () -> {
                    Files.createDirectories(run);
                    Files.createSymbolicLink(disk(), device);
                });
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
                    StateFiles.delete(disk());
                    host.applyKnown(volume, Rule.always(new Action.DropSnapshot(use)), call);
                });
            }
        };
    }

    Optional<Snapshots> images() throws HostException {
        return local.recorded().map(volume -> new SnapshotImages(file.group, volume, file.folder(), source(volume)));
    }

    SnapshotImages.Source source(Volume volume) {
        Path store = file.sibling("changed");
        return new SnapshotImages.Source() {
            @Override
            public void copyTo(Backing image, Call call) throws HostException {
                image.make();
                String device = ofPrimary(volume, Use.IMAGE, store, call).toString();
                String target = image.path().toString();
                exec.tell(call, Bundled.DISK_IO.path(), "copy", device, target);
                abandon(call);
            }

            @Override
            public void abandon(Call call) throws HostException {
                lock.run(() -> {
                    host.applyKnown(volume, Rule.always(new Action.DropSnapshot(Use.IMAGE)), call);
                    StateFiles.delete(store);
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

    private FileSystemFreeze freeze(Volume volume) {
        return new FileSystemFreeze(local.suspension("frozen"), () -> Drbdadm.managedDevice(volume));
    }

    private Path ofPrimary(Volume volume, Use use, Path store, Call call) throws HostException {
        return freeze(volume).during(call, () -> snapshot(volume, use, store, call));
    }

    private Path snapshot(Volume volume, Use use, Path store, Call call) throws HostException {
        return lock.get(() -> {
            if (use == Use.DRILL) {
                drbdadm.status(volume, call);
            }
            host.applyKnown(volume, Provisioning.takeSnapshot(use, store.toString()), call);
            return local.layer(volume).taken(use);
        });
    }
}
