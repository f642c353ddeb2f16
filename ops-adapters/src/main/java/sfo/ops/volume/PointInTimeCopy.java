package sfo.ops.volume;

import java.nio.file.Path;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Volume;

/**
 * A writable point-in-time copy of a replica. Replication continues while the copy exists. Only changed blocks take
 * space.
 */
public interface PointInTimeCopy {
    @FunctionalInterface
    interface Factory {
        /**
         * Returns a handle for a copy of the volume, without taking the copy.
         *
         * @param scratch a dedicated directory for the changed blocks
         * @param run a dedicated directory for sockets and mount points
         */
        PointInTimeCopy copy(String group, Volume volume, Path scratch, Path run);
    }

    /** The file or device that exposes the copy. */
    Path disk();

    void take(Call call) throws HostException;

    /** A text that identifies the replica's current link and state. The copy may break when the text changes. */
    String source() throws HostException;

    /** Removes the copy, or what a crash left of it. Its file system must be unmounted. */
    void drop(Call call) throws HostException;
}
