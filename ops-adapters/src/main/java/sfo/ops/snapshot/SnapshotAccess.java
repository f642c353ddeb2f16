package sfo.ops.snapshot;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.snapshot.files.Hints;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.model.Reason;

/**
 * The snapshot operations that differ between a real host and an embedded one. In all methods, {@code root} is the
 * volume's top directory.
 */
public interface SnapshotAccess {
    /** Empty unless the volume is mounted here. */
    Optional<Path> root(String group, String volume) throws HostException;

    /** Whether this entry of {@link Snapshots#names} is a snapshot, and not a mere directory. */
    default boolean isSnapshot(Snapshots store, String id) throws IOException {
        return true;
    }

    /** When the snapshot was taken. Used if its name contains no timestamp. */
    Instant takenAt(Snapshots store, Path root, String id, Call call) throws IOException, HostException;

    void mount(Snapshots store, Path root, String id, Path point, Call call) throws IOException, HostException;

    /** Makes a directory available read-only at another path. */
    void bind(Path directory, Path point, Call call) throws IOException, HostException;

    /** Makes the volume available at a path below which no symbolic link is followed. */
    void confine(Path root, Path point, Call call) throws IOException, HostException;

    boolean isMounted(Path point) throws HostException;

    void unmount(Path point, Call call) throws IOException, HostException;

    /** Unmounts the volume's snapshots and temporary bind mounts, even if they are in use. */
    void evict(Path root, Call call) throws IOException, HostException;

    /** Removes what a crash has left in the file system. */
    default void cleanUp(Snapshots store, Path root, Call call) throws HostException {}

    /** The mounts below a directory, as paths within it. */
    default Set<Path> mountsBelow(Path directory) throws HostException {
        return Set.of();
    }

    default Hints hints(Snapshots store, Path root, String id, Cancellation cancellation, Call call) {
        return Hints.NONE;
    }

    /** The initiators that are logged in to the target which serves this file. */
    default List<String> initiators(String group, Path lun, Call call) throws HostException {
        return List.of();
    }

    /** Gives the restored files the request's rights. Returns a warning for what stays closed. */
    default List<Reason> setRights(SnapshotRestore request, Call call) throws HostException {
        return List.of();
    }

    /** Makes the changes to the volume durable, also on a synchronous replica. */
    void flush(String group, String volume, Call call) throws HostException;

    /**
     * Waits until the servers of these resources have taken them offline or online as the volume's {@link RestoreLog}
     * requires.
     */
    default void awaitServers(String group, List<String> resources, Cancellation cancellation, Call call)
            throws HostException {}
}
