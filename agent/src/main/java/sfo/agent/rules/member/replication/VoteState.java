package sfo.agent.rules.member.replication;

/** What the stored record allows the owner of the claim to do. */
public enum VoteState {
    /** The vote is not in use. A failover infers from timing whether a replica is current (ADR 0006). */
    TIMING,
    /** The standby's replicas are recorded as up to date, so a write is acknowledged only after it has reached them. */
    CURRENT,
    /** Writes are still held, because no majority has stored that the replicas are outdated. */
    OUTDATING,
    /** No standby can be elected without accepting loss, so the primary may write alone. */
    OUTDATED
}
