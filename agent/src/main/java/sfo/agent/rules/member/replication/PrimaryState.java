package sfo.agent.rules.member.replication;

/** The state of one volume's mirror on the active appliance. */
public enum PrimaryState {
    /** The volume is not served here. */
    INACTIVE,
    /** An operator has disabled the mirror. */
    DISABLED,
    /** There is no link. The standby is asked to open its replica. */
    STANDALONE,
    /** The replica is open, and the primary is connecting to it. */
    CONNECTING,
    RESYNCING,
    /** Writes wait for the link to return, or for the vote. */
    BLOCKED,
    /** Every write reaches the replica, but the standby has not yet confirmed that its replica is up to date. */
    UNCONFIRMED,
    REPLICATING
}
