package sfo.agent.rules.readiness;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.agent.rules.health.OutdatedCopies;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.model.Terms;
import sfo.protocol.peer.GroupMessage.Propose.Basis;

/** Interprets a {@link ReplicaRecord} for a voter and for a candidate (ADR 0011). */
public final class VoteRules {
    private static final Set<Sync> INTACT = Set.of(Sync.REPLICATING, Sync.LOST, Sync.CLEAN);

    private VoteRules() {}

    /** What the group lacks to use the replica vote, such as "three voters"; empty if it can use the vote. */
    public static Optional<String> against(GroupDefinition group) {
        if (!group.agreed().stream().allMatch(Terms::hasThirdVote)) {
            return Optional.of("three voters or a tie-breaker");
        }
        if (group.agreed().stream().anyMatch(terms -> terms.lease().isEmpty())
                && group.autoFailover().isEmpty()) {
            return Optional.of("a lease or automatic failover");
        }
        boolean holds = !group.mirroredVolumes().isEmpty()
                && group.mirroredVolumes().stream()
                        .allMatch(volume -> volume.hasManagedMirror() && !volume.mirrorsAsynchronously());
        return holds
                ? Optional.empty()
                : Optional.of("managed DRBD or the synchronous built-in mirror for every volume");
    }

    /** Whether a failover is decided by the voters' records. */
    public static boolean decides(GroupDefinition group, ReplicaRecord record) {
        return record.enforced() && against(group).isEmpty();
    }

    /**
     * Whether DRBD is prevented from writing standalone without the voters' knowledge. DRBD has no timed write hold, so
     * this needs the replica vote, or a group without DRBD volumes.
     */
    public static boolean restrainsDrbd(GroupDefinition group, ReplicaRecord record) {
        return decides(group, record)
                || group.volumes().stream().allMatch(volume -> volume.drbd().isEmpty());
    }

    /**
     * Whether automatic failover must wait for the replica vote to start. Only an operator can tell that a primary which
     * needs no vote has not written alone (ADR 0009).
     */
    public static boolean barsAutomaticFailover(GroupDefinition group, ReplicaRecord record) {
        return !group.mirroredVolumes().isEmpty() && !decides(group, record);
    }

    /** The finding for a group whose automatic failover is on but barred. */
    public static Reason automaticFailoverUnavailable(GroupDefinition group) {
        return ReasonCode.AUTO_FAILOVER_UNAVAILABLE.warns(
                "no automatic failover starts, because the group does not use the replica vote",
                "the vote needs "
                        + against(group).orElse("a majority of the voters to respond")
                        + "; to check the voters, run: sfo members");
    }

    /** Whether a voter with this record agrees that the candidate's replica has every acknowledged write. */
    public static boolean vouches(ReplicaRecord record, String candidate, Basis basis) {
        return record.names(candidate)
                || switch (basis) {
                    case TIMING -> !record.enforced();
                    case RECORD -> false;
                    // The voter's record was issued by the giver (the candidate), not by the handover's receiver. So
                    // this voter has not helped to let the receiver write without its replica.
                    case HANDOVER -> record.claim().appliance().equals(candidate);
                };
    }

    /**
     * Whether every replica is unchanged since its primary last wrote to it. A record proves nothing about a replica
     * that was damaged or promoted.
     */
    public static boolean areIntact(GroupDefinition group, List<MirrorState> replicas) {
        return group.mirroredVolumes().stream()
                .allMatch(volume -> replicas.stream()
                        .anyMatch(state -> state.volume().equals(volume.name()) && INTACT.contains(state.sync())));
    }

    /** @param voter the appliance whose record does not name {@code candidate} */
    public static Reason outdated(String group, String candidate, String voter) {
        return ReasonCode.MIRROR_BEHIND.lossy(
                voter + " has recorded the replicas on " + candidate
                        + " as outdated: the active appliance may have acknowledged writes without them",
                OutdatedCopies.remedyOnStandby(group));
    }

    /** @param voter an appliance that knows less than it once had stored */
    public static Reason forgotten(String group, String candidate, String voter) {
        return ReasonCode.MIRROR_BEHIND.lossy(
                voter
                        + " seems to have been restored from a backup or downgraded, so it cannot confirm that the replicas on "
                        + candidate + " have every acknowledged write",
                OutdatedCopies.remedyOnStandby(group));
    }

    /** The finding that writes are held because no majority has stored that the replicas are outdated. */
    public static Reason held(String group) {
        return ReasonCode.WRITES_HELD.blocks(
                "writes are held until a majority of the voters has recorded that the standby's replicas are outdated",
                withoutMajority(group));
    }

    /** The remedy for an active appliance that has lost its majority. */
    public static String withoutMajority(String group) {
        return "bring another voter back; or, if you have verified that the other appliances are powered off, run: sfo resume "
                + group + " --override \"REASON\"";
    }

    /** The rule that protects the group, for {@code sfo check}. */
    public static String describe(GroupDefinition group, ReplicaRecord record) {
        return decides(group, record)
                ? "vote: a majority records an outdated replica before writes continue without it"
                : "timing: the vote needs " + against(group).orElse("every voter to respond");
    }
}
