package sfo.ops.volume;

import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/** The part of a {@link Mirror} that starts and ends replication on the active appliance. */
public interface PrimaryRole {
    /**
     * Primary: begins to mirror to {@code target}, copying only what changed since the link broke where that is known for
     * certain, else what differs by checksums; everything if it has nothing yet, nothing if {@code equal}. Returns when it
     * has begun; {@link Mirror#watch} tells the rest.
     *
     * @param other asked when the export is reached, before the first byte is copied; not if {@code equal}
     */
    void connect(
            String group, Volume volume, Claim claim, Target target, boolean equal, Mirror.OtherSide other, Call call)
            throws HostException;

    /**
     * Clients may write to the primary volume from now on. Until then, what is released again counts as what it was
     * before its promotion; from then on it has writes of its own, unless it was mirrored to the end.
     */
    default void serves(String group, Volume volume, Call call) throws HostException {}

    /** Primary: ends the mirror in order, the last write delivered; the volume goes on SOLO. A held link awaits its release. */
    void disconnect(String group, Volume volume, Call call) throws HostException;

    /** The same for a volume that no client uses any more, which needs no release. */
    default void disconnectUnused(String group, Volume volume, Call call) throws HostException {
        disconnect(group, volume, call);
    }

    /** Primary without a link: forgets what the other side has, so that the next {@link #connect} finds that out. Writes
     * that were waiting for the replica complete without it. */
    default void distrust(String group, Volume volume, Call call) throws HostException {}

    /** Called on the primary at a system shutdown, after the unmount. The volume keeps its role. */
    default void shutDown(String group, Volume volume, Call call) throws HostException {}
}
