package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.util.Comparator;

/**
 * A voter's record of which replica is up to date (ADR 0011). Each record belongs to a claim, and is issued by that
 * claim's owner.
 *
 * @param sequence orders the records of one claim
 * @param current the standby that has every acknowledged write; empty if every replica is outdated
 * @param enforced whether failovers rely on these records instead of on timing
 */
public record ReplicaRecord(Claim claim, long sequence, String current, boolean enforced) {
    public static final ReplicaRecord NONE = new ReplicaRecord(Claim.NONE, 0, "", false);

    /**
     * An owner that lost its journal may reuse a sequence number. In a tie, the record that marks the replicas as
     * outdated wins.
     */
    private static final Comparator<ReplicaRecord> ORDER = Comparator.comparing(ReplicaRecord::claim)
            .thenComparingLong(ReplicaRecord::sequence)
            .thenComparing(ReplicaRecord::isOutdated);

    @JsonIgnore
    public boolean isNone() {
        return claim.isNone();
    }

    @JsonIgnore
    public boolean isOutdated() {
        return current.isEmpty();
    }

    public boolean names(String appliance) {
        return current.equals(appliance);
    }

    public boolean isNewerThan(ReplicaRecord other) {
        return ORDER.compare(this, other) > 0;
    }

    public ReplicaRecord outdated() {
        return new ReplicaRecord(claim, sequence, "", enforced);
    }
}
