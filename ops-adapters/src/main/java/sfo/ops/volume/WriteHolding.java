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
     * at once. Automatic failover relies on this delay. If set, the primary also holds back disk errors to allow a
     * handover (ADR 0012). The setting survives an agent restart.
     */
    default void holdAfterLinkLoss(String group, Volume volume, boolean hold) throws HostException {}

    /**
     * Configures the next link. If {@code hold} is true, a primary that loses its replica holds writes until
     * {@link #releaseWrites} is called, even while no agent runs (ADR 0011). A mirror that supports this reports
     * {@link MirrorState#hold}.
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
