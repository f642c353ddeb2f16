package sfo.ops.volume.qemu.commands;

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
import sfo.ops.volume.qemu.daemon.MirrorJobs;
import sfo.ops.volume.qemu.rules.Job;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * A marker file which says that a primary was equal to its replica when the system shut down. It contains the mirror's
 * session ID. After the next boot, change tracking resumes for that session with an empty bitmap, so the two disks need
 * no comparison. Call with the volume locked.
 */
public record CleanShutdown(Path marker, MirrorJobs jobs, BackingProtection protection) {

    /** Writes the marker if the replica has every write. Call after the front end has stopped. */
    public void record(MirrorRecord record, Backing backing, Call call) throws HostException {
        if (!isMirroredSynchronously(record) || jobs.mirror(call) != Job.READY || jobs.hasPendingWrites(call)) {
            return;
        }
        try (FileChannel disk = FileChannel.open(backing.path())) {
            disk.force(true);
            protection.seal(backing, call);
            Durable.write(marker, session(record));
        } catch (IOException e) {
            throw new HostException("cannot record the clean shutdown in " + marker + ": " + e.getMessage(), e);
        }
    }

    /**
     * Removes the marker. Must be called before the volume can be written to again.
     *
     * @return whether the marker existed and still describes {@code record}
     */
    public boolean consume(MirrorRecord record) throws HostException {
        if (!Files.exists(marker)) {
            return false;
        }
        try {
            boolean matches = Arrays.equals(Files.readAllBytes(marker), session(record));
            Durable.delete(marker);
            return matches && isMirroredSynchronously(record);
        } catch (IOException e) {
            throw new HostException("cannot remove " + marker + ": " + e.getMessage(), e);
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
