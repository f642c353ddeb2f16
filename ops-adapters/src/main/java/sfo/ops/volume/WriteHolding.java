package sfo.ops.volume;

import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Volume;

/**
 * The part of a {@link Mirror} that keeps a primary from acknowledging writes without its replica. The default methods
 * hold no writes.
 */
public interface WriteHolding {
    /**
     * Sets whether the primary holds writes for ten seconds after losing its replica, instead of continuing standalone
     * at once. Automatic failover relies on that. If set, the primary also holds back disk errors to allow a handover
     * (ADR 0012). The setting survives an agent restart.
     */
    default void holdAfterLinkLoss(String group, Volume volume, boolean hold) throws HostException {}

    /**
     * Sets whether the next link holds writes after the loss of its replica until {@link #releaseWrites}, with or without an
     * agent (ADR 0011). A mirror that can do so reports {@link MirrorState#hold}.
     */
    default void holdUntilReleased(String group, Volume volume, boolean hold) throws HostException {}

    /**
     * Lets a primary continue without its replica, unless a newer link has replaced {@code link}.
     *
     * @param discardable whether later writes may be discarded, instead of counting as diverged
     */
    default void releaseWrites(String group, Volume volume, String link, boolean discardable, Call call)
            throws HostException {}
}
