package sfo.ops.api;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.ServiceHistory;

/**
 * What auto-services do on volumes that are mounted here. Each method blocks, ends within the call's deadline, and throws
 * {@link TakenAway} if the service is none of those that {@link sfo.protocol.plan.Resource.AutoServices} lets run here, or
 * stopped being one meanwhile; then nothing of it has anything open on a volume any more.
 */
public interface ServiceRuns {
    /**
     * A file below the service's folder.
     *
     * @param path relative to that
     * @param modified to the nanosecond
     */
    record Seen(String path, long bytes, Instant modified) {}

    /**
     * What became of files that were to move.
     *
     * @param moved those that are at the destination alone now
     * @param changed those that were written to meanwhile, and stayed
     */
    record Moved(int moved, long bytes, int changed) {}

    /** What speaks against it on this host, such as a destination that is not there. */
    void check(String group, AutoService service, Call call) throws HostException;

    /** Throws if the destination of a sync or a tier holds another volume's data. Marks an unused one as this volume's. */
    default void requireDestination(String group, AutoService service, Call call) throws HostException {}

    /**
     * Lets the service write to a destination that holds another volume's data. Returns the outcome, for people.
     *
     * @param acceptLoss whether to do so even if the next run would delete or overwrite files there
     */
    default String adoptDestination(String group, AutoService service, boolean acceptLoss, Call call)
            throws HostException {
        throw new HostException("this host cannot adopt destinations");
    }

    /** @throws TakenAway if it may not run here now */
    void needAllowed(String group, AutoService service) throws HostException;

    /** What is known of its runs: {@link ServiceHistory#NONE} if it never ran. */
    ServiceHistory history(String group, AutoService service, Call call) throws HostException;

    /** On the service's volume, and on disk, when it returns. */
    void keep(String group, AutoService service, ServiceHistory history, Call call) throws HostException;

    /** Ends what an earlier agent left running of it. */
    void endLeft(String group, AutoService service, Call call) throws HostException;

    /** The names of all snapshots of its volume. */
    List<String> snapshots(String group, AutoService service, Call call) throws HostException;

    /** A read-only one of the whole volume. */
    void snapshot(String group, AutoService service, String name, Call call) throws HostException;

    void removeSnapshot(String group, AutoService service, String name, Call call) throws HostException;

    /** Reads all that is on its volume. What was found and mended is told; @throws HostException if there is damage */
    String scrub(String group, AutoService service, Call call) throws HostException;

    /** Names of the snapshots that are whole at the destination of a sync by streams; none if nothing was ever sent there. */
    List<String> sent(String group, AutoService service, Call call) throws HostException;

    /** Sends a snapshot there: what changed since one that is on both sides, or all of it where nothing is yet. */
    void send(String group, AutoService service, String name, Optional<String> since, Call call) throws HostException;

    void removeSent(String group, AutoService service, String name, Call call) throws HostException;

    /** By rsync: makes the destination equal; what was copied, for people. */
    String sync(String group, AutoService service, Call call) throws HostException;

    /** Files that fit, at most so many; none of the product's own. Asked only of those that are old and large enough. */
    List<Seen> candidates(String group, AutoService service, Predicate<Seen> fits, int most, Call call)
            throws HostException;

    /** Copies these to the destination, compares checksums there, and removes those here that are still as they were seen. */
    Moved move(String group, AutoService service, List<Seen> files, Call call) throws HostException;
}
