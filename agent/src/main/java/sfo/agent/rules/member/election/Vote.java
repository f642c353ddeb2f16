package sfo.agent.rules.member.election;

/** A voter's decision on a proposed claim. Every value but the first is the reason for a refusal. */
public enum Vote {
    GRANTED,
    ABSTAINING,
    SERVING,
    OWN_CLAIM_HIGHER,
    OTHER_DEFINITION,
    STALE,
    ACTIVE_MAY_SERVE,
    OUTRANKED,
    REPLICA_OUTDATED;

    /** Whether a voter that is itself a candidate must give up. */
    public boolean endsCandidacy() {
        return this == GRANTED || this == OUTRANKED;
    }
}
