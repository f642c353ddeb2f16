package sfo.agent.rules.member.election;

/** A voter's decision on a proposed claim. Every value but the first is the reason for a refusal. */
public enum Vote {
    GRANTED(""),
    ABSTAINING("its journal was lost or repaired, and it has not heard from all voters since"),
    SERVING("it has resources of the group, or an unfinished operation"),
    OWN_CLAIM_HIGHER("it is a candidate with a higher claim"),
    OTHER_DEFINITION("it has another version of the group's definition"),
    STALE("the request was delayed, or the candidate does not receive its heartbeats"),
    ACTIVE_MAY_SERVE("it has recently heard from the active appliance"),
    LEASE_EXTENDED("the active appliance extended its lease before its agent stopped"),
    OUTRANKED("it knows a claim of the same or a higher generation"),
    REPLICA_OUTDATED("it has recorded the candidate's replicas as outdated");

    /** Completes the sentence "The voter refused because". */
    private final String refusal;

    Vote(String refusal) {
        this.refusal = refusal;
    }

    public String refusal() {
        return refusal;
    }

    /** Whether a voter that is itself a candidate must give up. */
    public boolean endsCandidacy() {
        return this == GRANTED || this == OUTRANKED;
    }
}
