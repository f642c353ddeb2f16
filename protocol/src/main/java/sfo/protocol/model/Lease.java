package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonIgnore;

/**
 * An isolation lease. The failover interface passes traffic for at most {@code seconds} after a majority of the voters,
 * counting the active appliance, last confirmed the claim.
 */
public record Lease(int seconds) {
    private static final int SHORTEST = 2;
    /**
     * The shortest lease that stays valid when voters confirm it once a second. It is also the shortest lease that
     * version 0.1.0 accepts.
     */
    private static final int SHORTEST_ORDINARY = 4;

    private static final int LONGEST = 120;

    /** @throws Invalid unless {@code seconds} is between 2 and 120 */
    public Lease {
        if (seconds < SHORTEST || seconds > LONGEST) {
            throw new Invalid("lease", seconds, SHORTEST + " to " + LONGEST + " seconds");
        }
    }

    /** Whether the lease is so short that voters must confirm it twice a second, without delay. */
    @JsonIgnore
    public boolean isShort() {
        return seconds < SHORTEST_ORDINARY;
    }
}
