package sfo.protocol.model;

import java.time.Instant;
import java.util.Optional;

/**
 * Automatic failover of a group, while it is turned on.
 *
 * @param since when an operator last turned it on, which also ends a stop
 * @param last when the last automatic failover since then ended
 * @param suspended whether it has stopped itself after repeated failovers
 */
public record AutoFailover(Instant since, Optional<Instant> last, boolean suspended) {
    /** How long a primary acknowledges no write after it loses its replica. The mirror and the failover rules must agree. */
    public static final int HOLD_SECONDS = 10;

    public static AutoFailover on(Instant now) {
        return new AutoFailover(now, Optional.empty(), false);
    }
}
