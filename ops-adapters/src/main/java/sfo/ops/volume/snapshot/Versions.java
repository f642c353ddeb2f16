package sfo.ops.volume.snapshot;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Streaming;

/**
 * The snapshots of auto-snap on one side of a volume that is replicated by snapshots. They are called versions here, to
 * tell them from the snapshots that replication itself takes. A version has the same name on both sides.
 */
interface Versions {
    List<String> names(Call call) throws HostException;

    /** The versions that both sides are known to have had. Only these are removed when the primary lacks them. */
    Set<String> shared(Call call) throws HostException;

    void markShared(String version, Call call) throws HostException;

    /**
     * On a primary: the versions that can be sent now, in the order in which to send them.
     *
     * @param common the last replication snapshot that both sides have
     * @param next the replication snapshot that is sent afterwards, if any
     */
    List<String> sendable(String common, Optional<String> next, Call call) throws HostException;

    /** The changes since {@code previous}, the version that was just sent, or else since {@code common}. */
    Streaming send(String version, String common, Optional<String> previous) throws HostException;

    /** The stream of replication snapshot {@code next}, after {@code previous} was sent. */
    Streaming sendAfter(String next, String common, String previous) throws HostException;

    /** On a replica: receives a version, which exists afterwards only if all of it arrived. */
    void receive(String version, SnapshotStore.Source stream, Call call) throws IOException, HostException;

    /** On a replica: deletes the version. */
    void remove(String version, Call call) throws HostException;

    /** On a replica: removes what an interrupted transfer left, so that the next one can start. */
    void discardInterrupted(Call call) throws HostException;

    /** On a replica: removes what was needed only while versions were arriving. */
    default void endReceiving(Call call) throws HostException {}
}
