package sfo.ops.api;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ServiceHistory;

/**
 * Runs the jobs of jobs on mounted volumes. Each method blocks and meets the call's deadline. It throws {@link
 * TakenAway} if {@link sfo.protocol.plan.Resource.AutoServices} does not allow the service here, or stops allowing it
 * during the call. The job has then closed all its files on the volume.
 */
public interface ServiceRuns {
    /**
     * A file below the service's directory.
     *
     * @param path relative to that directory
     * @param modified with nanosecond precision
     */
    record Seen(String path, long bytes, Instant modified) {}

    /**
     * The result of moving files to a tier.
     *
     * @param moved the number of files that now exist only at the destination
     * @param changed the number of files that stayed because they were modified meanwhile
     */
    record Moved(int moved, long bytes, int changed) {}

    /**
     * The result of a sync that has made a state.
     *
     * @param remarks for the operator
     * @param whole false if the state lacks the current version of some files, which the remarks name
     */
    record Copied(List<String> remarks, boolean whole) {
        public String summary() {
            return String.join("; ", remarks);
        }
    }

    /**
     * A snapshot cannot be taken now: the volume's engine supports only one point-in-time view at a time, and a sync is
     * using it.
     */
    final class ViewInUse extends HostException {
        private static final long serialVersionUID = 1L;

        public ViewInUse(String message) {
            super(message);
        }
    }

    /** Waits for the end of the sync that is reading the service's volume, if any. */
    default void awaitSync(String group, AutoService service, Call call) throws HostException {}

    /** Throws if the service cannot run on this host, for example because its destination is missing. */
    void check(String group, AutoService service, Call call) throws HostException;

    /** Throws unless this host has access to the service's destination. Needs no volume, and writes nothing. */
    default void probe(AutoService service, Call call) throws HostException {}

    /**
     * Throws if the destination of a sync or a tier holds another volume's data, or has lost this volume's copy. Marks
     * an unused destination as belonging to this volume.
     */
    default void requireDestination(String group, AutoService service, Call call) throws HostException {}

    /**
     * Lets the service write to a destination that was replaced, or holds another volume's data. Returns a message for the operator.
     *
     * @param acceptLoss whether to do so even if the next run would delete or overwrite files there
     */
    default String adoptDestination(String group, AutoService service, boolean acceptLoss, Call call)
            throws HostException {
        throw new HostException("this host cannot adopt destinations");
    }

    /** @throws TakenAway if the service is not allowed to run here now */
    void needAllowed(String group, AutoService service) throws HostException;

    /** The recorded runs; {@link ServiceHistory#NONE} if the service never ran. */
    ServiceHistory history(String group, AutoService service, Call call) throws HostException;

    /** Stores the history durably on the service's volume. */
    void keep(String group, AutoService service, ServiceHistory history, Call call) throws HostException;

    /** Ends the service's processes that a previous agent left running. */
    void endLeft(String group, AutoService service, Call call) throws HostException;

    /** The names of all snapshots of the service's volume. */
    List<String> snapshots(String group, AutoService service, Call call) throws HostException;

    /** Takes a read-only snapshot of the whole volume. */
    void snapshot(String group, AutoService service, String name, Call call) throws HostException;

    void removeSnapshot(String group, AutoService service, String name, Call call) throws HostException;

    /**
     * Reads the whole volume.
     *
     * @return a summary of the errors that were found and repaired
     * @throws HostException if the volume is damaged
     */
    String scrub(String group, AutoService service, Call call) throws HostException;

    /** The names of the complete snapshots at the destination of a sync that sends btrfs or ZFS streams. */
    List<String> sent(String group, AutoService service, Call call) throws HostException;

    /**
     * The snapshots that the next send needs.
     *
     * @param since a snapshot that both the volume and the destination have
     */
    default List<String> bases(String group, AutoService service, String since, Call call) throws HostException {
        return List.of(since);
    }

    /** Sends a snapshot to the destination: incrementally from the common snapshot {@code since}, or else in full. */
    void send(String group, AutoService service, String name, Optional<String> since, Call call) throws HostException;

    void removeSent(String group, AutoService service, String name, Call call) throws HostException;

    /**
     * Updates the destination with rsync, and stores the metadata that a restore needs. The summary lists anything that
     * was left out of the copy.
     */
    Copied syncRestorable(GroupDefinition group, AutoService service, Call call) throws HostException;

    /** Takes the snapshot and sends it with what a restore needs. */
    default Copied sendRestorable(
            GroupDefinition group, AutoService service, String name, Optional<String> since, Call call)
            throws HostException {
        snapshot(group.name(), service, name, call);
        send(group.name(), service, name, since, call);
        return new Copied(List.of(), true);
    }

    /**
     * Up to {@code most} matching files, excluding the agent's own. {@code fits} sees only files that are old and large
     * enough.
     */
    List<Seen> candidates(String group, AutoService service, Predicate<Seen> fits, int most, Call call)
            throws HostException;

    /**
     * Copies the files to the destination, verifies their checksums, and removes the originals that have not changed.
     */
    Moved move(String group, AutoService service, List<Seen> files, Call call) throws HostException;
}
