package sfo.ops.autoservice;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.HostException;

/** Volumes of one host, as auto-services see them. */
public interface Place {
    /** The folder of its file system. @throws HostException unless it is mounted here */
    Path root(String group, String volume) throws HostException;

    /** Every folder that a file has to be removed from to be gone; the root among them. */
    List<Path> sides(String group, String volume) throws HostException;

    /** There whole or not at all, and on disk, when it returns. */
    void write(String group, String volume, String path, byte[] content) throws HostException;

    /** What its file system does by itself; empty if it can't, or is not mounted here. */
    Optional<SnapshotVolume> snapshots(String group, String volume) throws HostException;

    /** Who takes snapshots of it: its file system, or else what that lies on; empty if neither can. */
    default Optional<? extends Snapshots> anySnapshots(String group, String volume) throws HostException {
        return snapshots(group, volume);
    }

    /** Whether files keep owner, access lists and extended attributes when they are copied. */
    boolean keepsOwners();
}
