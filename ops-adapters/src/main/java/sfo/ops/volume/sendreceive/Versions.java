package sfo.ops.volume.sendreceive;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Streaming;

/**
 * The auto-snap snapshots on the primary or the replica of a snapshot-replicated volume. This package calls them
 * versions, to distinguish them from the snapshots that replication itself takes. A version has the same name on both
 * sides.
 */
interface Versions {
    List<String> names(Call call) throws HostException;

    /**
     * The versions that are known to have existed on both sides. If the primary lacks a version, the replica deletes it
     * only if it is in this set.
     */
    Set<String> shared(Call call) throws HostException;

    void markShared(String version, Call call) throws HostException;

    /**
     * On a primary: the versions that can be sent now, in the order in which to send them.
     *
     * @param common the last replication snapshot that both sides have
     * @param next the replication snapshot that is sent afterwards, if any
     */
    List<String> sendable(String common, Optional<String> next, Call call) throws HostException;

    /**
     * Streams {@code version} incrementally. The base is {@code previous}, the version that was just sent, or
     * {@code common} if none was sent.
     */
    Streaming send(String version, String common, Optional<String> previous) throws HostException;

    /** Streams the replication snapshot {@code next}. {@code previous} is the last version that was sent before it. */
    Streaming sendAfter(String next, String common, String previous) throws HostException;

    /** On a replica: receives a version. The version is created only if the whole stream arrives. */
    void receive(String version, SnapshotStore.Source stream, Call call) throws IOException, HostException;

    /** On a replica: deletes the version. */
    void remove(String version, Call call) throws HostException;

    /** On a replica: removes what an interrupted transfer left, so that the next one can start. */
    void discardInterrupted(Call call) throws HostException;

    /** On a replica: removes what was needed only while versions were arriving. */
    default void endReceiving(Call call) throws HostException {}
}
