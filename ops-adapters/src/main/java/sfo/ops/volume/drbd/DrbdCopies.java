package sfo.ops.volume.drbd;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.PointInTimeCopy;
import sfo.ops.volume.SnapshotImages;
import sfo.ops.volume.drbd.DrbdLayer.Use;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;

/** The copies of a managed volume that drills and auto-services take, from snapshots of its {@link DrbdLayer}. */
final class DrbdCopies {
    private DrbdCopies() {}

    record ForDrill(DrbdVolume side, Volume volume, Path scratch, Path run) implements PointInTimeCopy {
        @Override
        public Path disk() {
            return run.resolve("disk");
        }

        @Override
        public void take(Call call) throws HostException {
            synchronized (side) {
                if (side.status(volume, call).filter(DrbdStatus::hasEveryWrite).isEmpty()) {
                    throw new HostException("the replica of volume " + volume.name() + " is not up to date");
                }
                Path device = side.layer(volume).take(Use.DRILL, sizeOf(volume), scratch.resolve("changed"), call);
                link(disk(), device);
            }
        }

        @Override
        public String source() throws HostException {
            return side.file
                    .record()
                    .map(record -> record.role() + " " + record.sync() + " " + record.session())
                    .orElse("");
        }

        @Override
        public void drop(Call call) throws HostException {
            synchronized (side) {
                DrbdFiles.delete(disk());
                side.layer(volume).drop(Use.DRILL, call);
            }
        }
    }

    /** @param frozen freezes the mounted volume */
    record ForImage(Exec exec, DrbdVolume side, Volume volume, FileSystemFreeze frozen)
            implements SnapshotImages.Source {
        private Path store() {
            return side.file.sibling("changed");
        }

        @Override
        public void copyTo(Backing image, Call call) throws HostException {
            image.make();
            Path device = frozen.during(call, () -> {
                synchronized (side) {
                    return side.layer(volume).take(Use.IMAGE, sizeOf(volume), store(), call);
                }
            });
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
            synchronized (side) {
                side.layer(volume).drop(Use.IMAGE, call);
                DrbdFiles.delete(store());
            }
        }
    }

    record ForSync(DrbdVolume side, Volume volume, Supplier<Path> mounted, Path scratch, Path run)
            implements PointInTimeCopy {
        @Override
        public Path disk() {
            return run.resolve("disk");
        }

        @Override
        public void take(Call call) throws HostException {
            var frozen = new FileSystemFreeze(side.freeze(), mounted);
            link(disk(), frozen.during(call, () -> {
                synchronized (side) {
                    return side.layer(volume).take(Use.SYNC, sizeOf(volume), scratch.resolve("changed"), call);
                }
            }));
        }

        @Override
        public String source() {
            return "primary";
        }

        @Override
        public void drop(Call call) throws HostException {
            synchronized (side) {
                DrbdFiles.delete(disk());
                side.layer(volume).drop(Use.SYNC, call);
            }
        }
    }

    private static void link(Path link, Path device) throws HostException {
        try {
            Files.createDirectories(link.resolveSibling(""));
            Files.createSymbolicLink(link, device);
        } catch (IOException e) {
            throw new HostException("cannot create " + link + ": " + e, e);
        }
    }

    /** The size of the DRBD device, excluding the metadata at the end of the disk. */
    private static long sizeOf(Volume volume) {
        return ManagedDrbd.deviceBytes(volume.bytes());
    }
}
