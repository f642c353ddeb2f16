package sfo.ops.volume.qemu;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.PointInTimeCopy;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/**
 * A writable point-in-time copy of a replica. Replication continues while the copy exists. The replica's daemon saves
 * each block before the primary overwrites it, and a separate daemon stores what is written to the copy. Only changed
 * blocks take space.
 *
 * @param served whether the volume is served here. Its file system is then frozen while the copy is taken
 * @param scratch a dedicated directory for the changed blocks
 * @param run a dedicated directory for sockets and mount points
 */
record ReplicaCopy(
        Exec exec,
        VolumeLock lock,
        RecordFile file,
        CoreDaemon core,
        FileSystemFreeze frozen,
        Backing backing,
        boolean served,
        Path scratch,
        Path run,
        StorageDaemon daemon)
        implements PointInTimeCopy {
    /**
     * The largest size that is safe for a sparse file. A file on ext4 is limited to between 2 and 16 TiB, depending on
     * its features.
     */
    private static final long LARGEST_SPARSE_FILE = 1L << 40;

    @Override
    public Path disk() {
        return run.resolve("disk");
    }

    private Path instant() {
        return run.resolve("instant");
    }

    @Override
    public void take(Call call) throws HostException {

        Path overlay = scratch.resolve("written.qcow2");
        Io.TYPED.run("cannot prepare a copy of volume " + file.volume, () -> {
            Files.createDirectories(scratch);
            Files.createDirectories(run);
            Files.createFile(instant());
            Files.createFile(disk());
        });
        Map<String, Object> saved = createStore(call);
        if (served) {
            holdPrimary(saved, call);
        } else {
            lock.run(() -> {
                MirrorRecord record = file.need();
                if (record.role() != Role.SECONDARY || record.sync() != Sync.REPLICATING) {
                    throw new HostException("the replica of volume " + file.volume + " is not up to date");
                }
                core.holdInstant(backing.volume().bytes(), saved, Optional.of(instant()), call);
            });
        }
        createQcow2(overlay, backing.volume().bytes(), call);
        Map<String, Object> copy = Map.of(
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
                Map.of("driver", "file", "filename", instant().toString(), "read-only", true, "locking", "off"));
        daemon.startFuse(copy, disk(), call);
    }

    /** Creates the file for the overwritten blocks, and returns its node. */
    private Map<String, Object> createStore(Call call) throws HostException {
        if (backing.volume().bytes() <= LARGEST_SPARSE_FILE) {
            Backing raw = new Backing(scratch.resolve("overwritten.raw"), backing.volume());
            raw.make();
            return CoreDaemon.rawImage(raw);
        }
        Path qcow2 = scratch.resolve("overwritten.qcow2");
        createQcow2(qcow2, backing.bytes(), call);
        return CoreDaemon.qcow2Image(new Backing(qcow2, backing.volume()));
    }

    private void createQcow2(Path image, long bytes, Call call) throws HostException {
        String size = Long.toString(CoreDaemon.inWholeSectors(bytes));
        exec.need(call, "qemu-img", "create", "-q", "-f", "qcow2", image.toString(), size);
    }

    private void holdPrimary(Map<String, Object> saved, Call call) throws HostException {

        frozen.during(call, () -> {
            if (core.exportsInstant("nbd", call)) {
                throw new HostException("a snapshot image of volume " + file.volume + " is being taken");
            }
            core.holdInstant(backing.volume().bytes(), saved, Optional.of(instant()), call);
            return saved;
        });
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
        lock.run(() -> {
            if (core.running() && !core.exportsInstant("nbd", call)) {
                core.dropInstant(call);
            }
        });
        Mounts.clearDead(exec, instant(), call);
    }
}
