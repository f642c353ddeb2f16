package sfo.protocol.model;

import java.time.Instant;
import java.util.Optional;

/**
 * The state of a group's automatic failover while it is enabled.
 *
 * @param since when an operator last enabled it, which also ends a suspension
 * @param last when the latest automatic failover after {@code since} ended
 * @param suspended whether it has suspended itself after repeated failovers
 */
public record AutoFailover(Instant since, Optional<Instant> last, boolean suspended) {
    /**
     * How long a primary delays the acknowledgement of writes after it loses its replica. The mirror and the failover
     * rules must use the same value.
     */
    public static final int HOLD_SECONDS = 10;

    public static AutoFailover on(Instant now) {
        return new AutoFailover(now, Optional.empty(), false);
    }
}
