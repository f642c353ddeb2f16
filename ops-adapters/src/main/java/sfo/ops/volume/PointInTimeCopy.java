package sfo.ops.volume;

import java.nio.file.Path;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Volume;

/** A writable point-in-time copy of a replica that goes on replicating. Only changed blocks take space. */
public interface PointInTimeCopy {
    @FunctionalInterface
    interface Factory {
        /**
         * @param scratch a directory of its own for the changed blocks
         * @param run a directory of its own for sockets and mount points
         */
        PointInTimeCopy copy(String group, Volume volume, Path scratch, Path run);
    }

    /** The file or device that is the copy. */
    Path disk();

    void take(Call call) throws HostException;

    /** Names the replica's link and state. The copy may break when they change. */
    String source() throws HostException;

    /** Removes whatever exists of the copy, also after a crash. Its file system must be unmounted. */
    void drop(Call call) throws HostException;
}
