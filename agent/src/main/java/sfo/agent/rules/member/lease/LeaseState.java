package sfo.agent.rules.member.lease;

/** The lease on the appliance that owns the claim. */
public enum LeaseState {
    /** The group has no lease, or this appliance neither serves nor starts it. */
    NONE,
    /**
     * The appliance renews the lease alone, because no majority has confirmed it since its new claim or an override.
     */
    UNBOUND,
    /** The appliance has received the group in a handover, and renews the lease alone while the permit is valid. */
    PERMITTED,
    /** Only a majority of the voters renews the lease. */
    BOUND,
    /** The lease has run out and the interfaces pass no traffic, until a majority renews it. */
    EXPIRED
}
