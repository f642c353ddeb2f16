package sfo.ops.volume.qemu;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Backing;
import sfo.ops.volume.PointInTimeCopy;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.json.Json;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * A writable point-in-time copy of a replica. Replication continues while the copy exists. The replica's daemon saves
 * each block before the primary overwrites it, and a separate daemon stores what is written to the copy. Only changed
 * blocks take space.
 */
public final class ReplicaCopy implements PointInTimeCopy {
    /**
     * The largest size that is safe for a sparse file. A file on ext4 is limited to between 2 and 16 TiB, depending on
     * its features.
     */
    private static final long LARGEST_SPARSE_FILE = 1L << 40;

    private final QemuMirror mirror;
    private final String group;
    private final Volume volume;
    private final Path scratch;
    private final Path run;
    private final StorageDaemon daemon;
    private final Role role;

    /**
     * Creates a handle for a copy of the volume, without taking the copy.
     *
     * @param scratch a dedicated directory for the changed blocks
     * @param run a dedicated directory for sockets and mount points
     */
    public ReplicaCopy(QemuMirror mirror, String group, Volume volume, Path scratch, Path run) {
        this(mirror, group, volume, scratch, run, Role.SECONDARY);
    }

    /**
     * Returns a handle for a copy of a volume that is served here. Its file system is frozen while the copy is taken.
     */
    public static ReplicaCopy ofPrimary(QemuMirror mirror, String group, Volume volume, Path scratch, Path run) {
        return new ReplicaCopy(mirror, group, volume, scratch, run, Role.PRIMARY);
    }

    private ReplicaCopy(QemuMirror mirror, String group, Volume volume, Path scratch, Path run, Role role) {
        this.role = role;
        this.mirror = mirror;
        this.group = group;
        this.volume = volume;
        this.scratch = scratch;
        this.run = run;
        this.daemon = new StorageDaemon(mirror.exec(), run, "copy", event -> {});
    }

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
        try {
            Files.createDirectories(scratch);
            Files.createDirectories(run);
            Files.createFile(instant());
            Files.createFile(disk());
        } catch (IOException e) {
            throw new HostException("cannot prepare a copy of volume " + volume.name() + ": " + e, e);
        }
        Map<String, Object> saved = createStore(call);
        if (role == Role.PRIMARY) {
            holdPrimary(saved, call);
        } else {
            mirror.with(group, volume.name(), side -> {
                MirrorRecord record = side.needRecord();
                if (record.role() != Role.SECONDARY || record.sync() != Sync.REPLICATING) {
                    throw new HostException("the replica of volume " + volume.name() + " is not up to date");
                }
                side.core.holdInstantAt(instant(), mirror.backing(group, volume), saved, call);
            });
        }
        createQcow2(overlay, volume.bytes(), call);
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
        daemon.start(
                List.of(
                        "--blockdev",
                        Json.text(copy),
                        "--export",
                        "type=fuse,id=file,node-name=copy,writable=on,growable=off,mountpoint="
                                + StorageDaemon.escaped(disk())),
                call);
    }

    /** Creates the file for the overwritten blocks, and returns its node. */
    private Map<String, Object> createStore(Call call) throws HostException {
        if (volume.bytes() <= LARGEST_SPARSE_FILE) {
            Backing raw = new Backing(scratch.resolve("overwritten.raw"), volume);
            raw.make();
            return CoreDaemon.rawImage(raw);
        }
        Path qcow2 = scratch.resolve("overwritten.qcow2");
        createQcow2(qcow2, mirror.backing(group, volume).bytes(), call);
        return CoreDaemon.qcow2Image(new Backing(qcow2, volume));
    }

    private void createQcow2(Path file, long bytes, Call call) throws HostException {
        String size = Long.toString(CoreDaemon.inWholeSectors(bytes));
        mirror.exec().need(call, "qemu-img", "create", "-q", "-f", "qcow2", file.toString(), size);
    }

    private void holdPrimary(Map<String, Object> saved, Call call) throws HostException {
        QemuVolume side = mirror.side(group, volume.name());
        side.frozen.during(call, () -> {
            if (side.core.exportsInstant("nbd", call)) {
                throw new HostException("a snapshot image of volume " + volume.name() + " is being taken");
            }
            side.core.holdInstantAt(instant(), mirror.backing(group, volume), saved, call);
            return saved;
        });
    }

    @Override
    public String source() throws HostException {
        QemuVolume side = mirror.side(group, volume.name());
        return side.coreDaemon.pid()
                + side.record()
                        .map(record -> record.role() + " " + record.sync() + " " + record.session())
                        .orElse("");
    }

    @Override
    public void drop(Call call) throws HostException {
        daemon.kill(call);
        Mounts.clearDead(mirror.exec(), disk(), call);
        mirror.with(group, volume.name(), side -> {
            if (side.coreDaemon.running() && !side.core.exportsInstant("nbd", call)) {
                side.core.dropInstant(call);
            }
        });
        Mounts.clearDead(mirror.exec(), instant(), call);
    }
}
