package sfo.agent.rules.member.lease;

/** The lease on the appliance that owns the claim. */
public enum LeaseState {
    /** The group has no lease, or this appliance neither serves nor starts it. */
    NONE,
    /** No majority has confirmed it since its own new claim, or since an override. It renews the lease alone. */
    UNBOUND,
    /** It has received the group in a handover, and renews the lease alone while the permit is valid. */
    PERMITTED,
    /** Only a majority of the voters renews the lease. */
    BOUND,
    /** The lease has run out and the interfaces pass no traffic, until a majority renews it. */
    EXPIRED
}
