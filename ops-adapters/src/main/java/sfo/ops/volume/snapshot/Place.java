package sfo.ops.volume.snapshot;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.HostException;

/** Volumes of one host, as jobs see them. */
public interface Place {
    /**
     * The volume's mount point.
     *
     * @throws HostException unless it is mounted here
     */
    Path root(String group, String volume) throws HostException;

    /**
     * The root directories of all copies of the volume from which a deleted file must be removed. Includes the volume's
     * own mount point.
     */
    List<Path> sides(String group, String volume) throws HostException;

    /** Writes a file atomically and durably. */
    void write(String group, String volume, String path, byte[] content) throws HostException;

    /** The file system's own snapshot support; empty if it has none or is not mounted here. */
    Optional<SnapshotVolume> snapshots(String group, String volume) throws HostException;

    /** The snapshot support of the file system, or else of the mirror below it; empty if neither has any. */
    default Optional<? extends Snapshots> anySnapshots(String group, String volume) throws HostException {
        return snapshots(group, volume);
    }

    /** Whether files keep owner, access lists and extended attributes when they are copied. */
    boolean keepsOwners();

    /** The other file systems that are mounted inside the volume, relative to its root. */
    default List<String> foreignMounts(String group, String volume) throws HostException {
        return List.of();
    }
}
