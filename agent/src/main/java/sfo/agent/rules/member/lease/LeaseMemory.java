package sfo.agent.rules.member.lease;

import java.util.Map;

/**
 * All times are by the monotonic clock.
 *
 * @param activeHeardAt when each appliance last reported owning the claim; the wait for its lease starts then
 * @param passUntil when the local interfaces stop passing traffic
 * @param permitUntil when the handover permit expires; until then, this appliance may renew the lease alone
 */
public record LeaseMemory(Map<String, Long> activeHeardAt, long passUntil, long permitUntil) {
    /**
     * The key in {@code activeHeardAt} for an unknown appliance, whose lease this agent may have renewed before it
     * restarted.
     */
    static final String UNKNOWN = "";

    public static LeaseMemory fresh(long nanos) {
        return new LeaseMemory(Map.of(UNKNOWN, nanos), nanos, nanos);
    }

    public boolean isExpired(long nanos) {
        return nanos - passUntil >= 0;
    }
}
