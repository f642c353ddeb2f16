package sfo.ops.volume.qemu;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.ServiceRuns;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Comparison;
import sfo.ops.volume.PointInTimeCopy;
import sfo.ops.volume.SnapshotImages;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.qemu.commands.Records;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.rules.SnapshotRules;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Volume;

/** The copies of one volume that drills and jobs take, from the core daemon's point-in-time view. */
record QemuCopies(
        Exec exec,
        VolumeLock lock,
        RecordFile file,
        CoreDaemon core,
        FrontEnd front,
        FileSystemFreeze frozen,
        QemuDisk local,
        Records records) {
    /**
     * The largest size that is safe for a sparse file. A file on ext4 is limited to between 2 and 16 TiB, depending on
     * its features.
     */
    private static final long LARGEST_SPARSE_FILE = 1L << 40;

    /**
     * The core daemon saves each block before it is overwritten, and a separate daemon stores what is written to the copy.
     *
     * @param served whether the volume is served here. Its file system is then frozen while the copy is taken
     */
    PointInTimeCopy pointInTime(Volume volume, boolean served, Path scratch, Path run) {
        Backing backing = local.backing(volume);
        var daemon = new StorageDaemon(exec, run, "copy", _ -> {});
        Path instant = run.resolve("instant");
        return new PointInTimeCopy() {
            @Override
            public Path disk() {
                return run.resolve("disk");
            }

            @Override
            public void take(Call call) throws HostException {
                Io.TYPED.run("cannot prepare a copy of volume " + file.volume, () -> {
                    Files.createDirectories(scratch);
                    Files.createDirectories(run);
                    Files.createFile(instant);
                    Files.createFile(disk());
                });
                holdView(backing, served, createStore(backing, scratch, call), instant, call);
                daemon.startFuse(createOverlay(backing, instant, scratch.resolve("written.qcow2"), call), disk(), call);
            }

            @Override
            public String source() throws HostException {
                return core.pid()
                        + file.record()
                                .map(record -> record.role() + " " + record.sync() + " " + record.session())
                                .orElse("");
            }

            @Override
            public void drop(Call call) throws HostException {
                daemon.kill(call);
                Mounts.clearDead(exec, disk(), call);
                lock.run(() -> dropView(backing, "nbd", call));
                Mounts.clearDead(exec, instant, call);
            }
        };
    }

    private void holdView(Backing backing, boolean served, Map<String, Object> store, Path at, Call call)
            throws HostException {
        Records.Action<SnapshotRules.Step> hold =
                _ -> core.holdInstant(backing.volume().bytes(), store, Optional.of(at), call);
        if (served) {
            frozen.during(call, () -> {
                records.execute(SnapshotRules.copyPrimary(file.need(), core.exportsInstant("nbd", call)), hold);
                return store;
            });
        } else {
            lock.run(() -> records.execute(SnapshotRules.copyReplica(file.need()), hold));
        }
    }

    /** @param other the export type of the view's other use */
    private void dropView(Backing backing, String other, Call call) throws HostException {
        if (core.running()) {
            MirrorRecord record = file.record().orElseGet(() -> MirrorRecord.fresh(file.group, backing.volume()));
            records.execute(SnapshotRules.drop(record, core.exportsInstant(other, call)), _ -> core.dropInstant(call));
        }
    }

    /** Creates the file for the overwritten blocks, and returns its node. */
    private Map<String, Object> createStore(Backing backing, Path scratch, Call call) throws HostException {
        if (backing.volume().bytes() <= LARGEST_SPARSE_FILE) {
            Backing raw = new Backing(scratch.resolve("overwritten.raw"), backing.volume());
            raw.make();
            return CoreDaemon.rawImage(raw);
        }
        Path qcow2 = scratch.resolve("overwritten.qcow2");
        createQcow2(qcow2, backing.bytes(), call);
        return CoreDaemon.qcow2Image(new Backing(qcow2, backing.volume()));
    }

    /** Creates the file for the writes to the copy, and returns its node. */
    private Map<String, Object> createOverlay(Backing backing, Path view, Path overlay, Call call)
            throws HostException {
        createQcow2(overlay, backing.volume().bytes(), call);
        return Map.of(
                "driver",
                "qcow2",
                "node-name",
                "copy",
                "discard",
                "unmap",
                "cache",
                Map.of("no-flush", true),
                "file",
                Map.of("driver", "file", "filename", overlay.toString()),
                "backing",
                Map.of("driver", "file", "filename", view.toString(), "read-only", true, "locking", "off"));
    }

    private void createQcow2(Path image, long bytes, Call call) throws HostException {
        String size = Long.toString(CoreDaemon.inWholeSectors(bytes));
        exec.need(call, "qemu-img", "create", "-q", "-f", "qcow2", image.toString(), size);
    }

    Path disk() {
        return front.disk();
    }

    Comparison.LocalCopy localCopy(Volume volume) {
        return new Comparison.LocalCopy(local.backing(volume), front.disk(), frozen, file);
    }

    Optional<Snapshots> images() throws HostException {
        return file.record()
                .map(MirrorRecord::volume)
                .map(it -> new SnapshotImages(file.group, it, local.keptFolder(it), source(local.backing(it))));
    }

    /** Clones the backing file if its file system supports reflinks, and otherwise copies the volume through the daemon. */
    private SnapshotImages.Source source(Backing backing) {
        return new SnapshotImages.Source() {
            @Override
            public void copyTo(Backing image, Call call) throws HostException {
                String from = backing.path().toString();
                List<String> clone =
                        List.of("cp", "--reflink=always", from, image.path().toString());
                if (backing.isDevice()
                        || !frozen.during(call, () -> exec.run(call, clone, "").ok())) {
                    copy(backing.volume(), image, call);
                }
            }

            @Override
            public void abandon(Call call) throws HostException {
                dropView(backing, "fuse", call);
            }
        };
    }

    private void copy(Volume volume, Backing image, Call call) throws HostException {
        image.make();
        frozen.during(call, () -> {
            Decision<SnapshotRules.Step> decision =
                    SnapshotRules.takeImage(file.need(), core.exportsInstant("fuse", call));
            if (decision.refusal().isPresent()) {
                throw new ServiceRuns.ViewInUse(decision.refusal().get());
            }
            Map<String, Object> store = CoreDaemon.rawImage(image);
            records.execute(decision, _ -> core.holdInstant(volume.bytes(), store, Optional.empty(), call));
            return image;
        });
        // The daemon also writes to the image, with identical data. Use one request at a time, because QEMU 7.2 may
        // abort on overlapping ones.
        List<String> argv = new ArrayList<>(List.of("qemu-img", "convert", "-n", "--target-is-zero", "-m", "1"));
        argv.addAll(List.of("-f", "raw", "-O", "raw", "-t", image.isWrittenDirectly() ? "none" : "writeback"));
        argv.addAll(List.of(
                "nbd+unix:///" + CoreDaemon.INSTANT + "?socket=" + front.socket(),
                image.path().toString()));
        exec.tell(call, argv.toArray(String[]::new));
        core.dropInstant(call);
    }
}
