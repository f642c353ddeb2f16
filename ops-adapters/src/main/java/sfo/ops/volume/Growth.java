package sfo.ops.volume;

import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/**
 * Grows volumes while they are served. Every member first prepares its backing, which changes nothing that is in use.
 * Storing the new size in the group's definition is the commit point. After that, whichever appliance is active finishes
 * the growth. Methods block and are idempotent, and {@code volume} has the new size.
 */
public interface Growth {
    /** An implementation that grows nothing, for hosts whose volumes have no fixed size. */
    Growth UNSIZED = new Growth() {};

    /** The requests that the primary sends to the replica's appliance. */
    interface Replica {
        /** Throws unless the replica's appliance has stored the new size. */
        void confirm() throws HostException;

        /** See {@link Growth#reopen}. */
        Target reopen(String link) throws HostException;
    }

    /** Throws if this appliance lacks the space or the means to grow the volume. Changes nothing. */
    default void check(String group, Volume volume, Call call) throws HostException {}

    /** Enlarges the backing, and records on disk that the file system has yet to grow. */
    default void prepare(String group, Volume volume, Call call) throws HostException {}

    /** Whether a new size has been committed, but this appliance has not finished growing the volume. */
    default boolean isPending(String group, Volume volume) throws HostException {
        return false;
    }

    /** On the primary: resizes the mirror, then the file system. */
    default void finish(String group, Volume volume, Replica replica, Call call) throws HostException {}

    /**
     * On the replica: opens a new export of the new size. The primary has paused its writes and ended {@code link}
     * cleanly, so both copies are equal.
     */
    default Target reopen(String group, Volume volume, Claim claim, String link, Call call) throws HostException {
        throw new HostException("volume " + volume.name() + " has no export to reopen");
    }

    /** Why the last {@link #finish} failed; empty if it did not. */
    default Optional<String> failure(String group, Volume volume) {
        return Optional.empty();
    }
}
