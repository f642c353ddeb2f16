package sfo.agent.rules.member.core;

import java.time.Instant;
import java.util.Map;
import sfo.agent.rules.readiness.PeerResponse;

/**
 * The time and circumstances of an input.
 *
 * @param wall the wall-clock time, for display and for comparison with times that other appliances recorded
 * @param nanos this agent's monotonic clock, which measures all timeouts
 * @param id a unique value from which new identifiers in this decision are derived
 * @param seen when each appliance last responded on a channel other than the groups' heartbeats
 * @param storable whether events can be written to disk; if not, optional events are skipped
 */
public record Moment(
        Instant wall, long nanos, String id, Map<String, PeerResponse> seen, boolean storable, Stopping stopping) {

    public boolean isShuttingDown() {
        return stopping == Stopping.SYSTEM;
    }
}
