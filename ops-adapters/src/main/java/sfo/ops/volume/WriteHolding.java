package sfo.ops.volume;

import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Volume;

/** The part of a {@link Mirror} that keeps a primary from writing alone. The defaults hold nothing. */
public interface WriteHolding {
    /**
     * Sets whether the primary acknowledges no write for ten seconds after it loses its replica, instead of continuing standalone
     * at once. An automatic failover relies on that. The primary then also holds the errors of its disk back for a
     * handover (ADR 0012). The setting outlasts the agent.
     */
    default void holdAfterLinkLoss(String group, Volume volume, boolean hold) throws HostException {}

    /**
     * Sets whether the next link holds writes after the loss of its replica until {@link #releaseWrites}, with or without an
     * agent (ADR 0011). A mirror that can do so reports {@link MirrorState#hold}.
     */
    default void holdUntilReleased(String group, Volume volume, boolean hold) throws HostException {}

    /**
     * Lets a primary continue without its replica, unless it has another link by now.
     *
     * @param discardable whether the writes from now on do not count as diverged
     */
    default void releaseWrites(String group, Volume volume, String link, boolean discardable, Call call)
            throws HostException {}
}
