package sfo.ops.volume;

import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/** The part of a {@link Mirror} that starts and ends replication on the active appliance. */
public interface PrimaryRole {
    /**
     * Starts mirroring to {@code target}, and returns once that has begun; {@link Mirror#watch} reports further
     * changes. The resync copies the tracked changes if they are known, and otherwise the pieces whose checksums
     * differ. It copies everything to an empty replica, and nothing if {@code equal}.
     *
     * @param other called after connecting and before the first byte is copied, unless {@code equal}
     */
    void connect(
            String group, Volume volume, Claim claim, Target target, boolean equal, Mirror.OtherSide other, Call call)
            throws HostException;

    /**
     * Records that clients may now write to the volume. Before this call, a demotion restores the state from before the
     * promotion. After it, the volume counts as diverged unless it was mirrored until its demotion.
     */
    default void serves(String group, Volume volume, Call call) throws HostException {}

    /**
     * Stops the mirror cleanly after delivering the last write, and continues standalone. If the link has a write hold,
     * waits for its release first.
     */
    void disconnect(String group, Volume volume, Call call) throws HostException;

    /** Like {@link #disconnect}, for a volume without clients. Does not wait for the write hold to be released. */
    default void disconnectUnused(String group, Volume volume, Call call) throws HostException {
        disconnect(group, volume, call);
    }

    /**
     * Makes a disconnected primary discard its change tracking, so that the next {@link #connect} compares the
     * replicas. Writes that were waiting for the replica complete without it.
     */
    default void distrust(String group, Volume volume, Call call) throws HostException {}

    /** Called on the primary at a system shutdown, after the unmount. The volume keeps its role. */
    default void shutDown(String group, Volume volume, Call call) throws HostException {}

    @FunctionalInterface
    interface WhilePaused {
        void run() throws HostException;
    }

    /**
     * Closes a working link at once, unless a newer link has replaced it. The caller must have ensured that the primary
     * may write standalone. The default does nothing, and lets the link time out.
     *
     * @param first runs before the link is closed, while this volume acknowledges no write
     */
    default void endLink(String group, Volume volume, String link, Optional<WhilePaused> first, Call call)
            throws HostException {}
}
