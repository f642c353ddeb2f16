package sfo.ops.volume.qemu;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.volume.Backing;
import sfo.ops.volume.qemu.rules.Job;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * A marker file which says that a primary was equal to its replica when the system shut down. It contains the mirror's
 * session ID. After the next boot, change tracking resumes for that session with an empty bitmap, so the two disks need
 * no comparison. Call with the {@link QemuVolume} locked.
 */
final class CleanShutdown {
    private final QemuVolume side;
    private final Path file;

    /** @param records the directory of the group's records */
    CleanShutdown(QemuVolume side, Path records) {
        this.side = side;
        this.file = records.resolve(side.name + ".clean");
    }

    /**
     * Removes the unmounted volume's NBD device or FUSE file, and writes the marker if the replica has every write. The
     * link stays up: the standby trusts its replica only if the link ends when the primary's appliance goes down.
     */
    void record(Backing backing, Call call) throws HostException {
        if (side.needRecord().role() != Role.PRIMARY || !side.coreDaemon.running()) {
            return;
        }
        side.takeDown(call);
        side.examine(call);
        MirrorRecord record = side.needRecord();
        if (!isMirroredSynchronously(record)
                || side.jobs.mirror(call) != Job.READY
                || side.jobs.hasPendingWrites(call)) {
            return;
        }
        try (FileChannel disk = FileChannel.open(backing.path())) {
            disk.force(true);
            side.protection.changes.seal(backing.path(), call);
            Durable.write(file, session(record));
        } catch (IOException e) {
            throw new HostException("cannot record the clean shutdown in " + file + ": " + e.getMessage(), e);
        }
    }

    /**
     * Removes the marker. Must be called before the volume can be written to again.
     *
     * @return whether the marker existed and still describes {@code record}
     */
    boolean consume(MirrorRecord record) throws HostException {
        if (!Files.exists(file)) {
            return false;
        }
        try {
            boolean matches = Arrays.equals(Files.readAllBytes(file), session(record));
            Durable.delete(file);
            return matches && isMirroredSynchronously(record);
        } catch (IOException e) {
            throw new HostException("cannot remove " + file + ": " + e.getMessage(), e);
        }
    }

    private static boolean isMirroredSynchronously(MirrorRecord record) {
        return record.role() == Role.PRIMARY
                && record.sync() == Sync.REPLICATING
                && record.volume().mode() == Volume.Mode.SYNCHRONOUS;
    }

    private static byte[] session(MirrorRecord record) {
        return record.session().getBytes(StandardCharsets.UTF_8);
    }
}
