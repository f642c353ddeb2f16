package sfo.agent.rules.readiness;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeKind;

/** Decisions of the active appliance about the other members' replicas. */
public final class ReplicaRules {
    private ReplicaRules() {}

    /**
     * The members that have not yet reported the volume as up to date on the primary's current link. With a shared
     * disk, there can be several such members.
     *
     * @param reported the states in each member's last heartbeat
     */
    public static List<String> unconfirmed(
            GroupDefinition group, String self, MirrorState primary, Map<String, List<MirrorState>> reported) {
        return group.volume(primary.volume()).stream()
                .flatMap(volume -> group.peersOf(self, volume).stream())
                .filter(member -> reported.getOrDefault(member, List.of()).stream()
                        .noneMatch(replica -> confirms(replica, primary)))
                .toList();
    }

    public static boolean confirms(MirrorState replica, MirrorState primary) {
        return replica.volume().equals(primary.volume())
                && replica.link().equals(primary.link())
                && replica.role() == MirrorState.Role.SECONDARY
                && replica.sync() == MirrorState.Sync.REPLICATING;
    }

    /**
     * Whether a replica of the built-in mirror is outdated although it is on the primary's current link. This means
     * that the replica's backing was changed. A new link is needed, because connecting compares the copies.
     */
    public static boolean needsNewLink(Volume volume, MirrorState primary, List<MirrorState> reported) {
        return volume.kind() instanceof VolumeKind.BuiltIn
                && reported.stream()
                        .anyMatch(replica -> replica.volume().equals(primary.volume())
                                && replica.link().equals(primary.link())
                                && replica.sync() == MirrorState.Sync.OUTDATED);
    }

    /** Whether an appliance has no record of the volume, as after a reinstallation. */
    public static boolean isMissing(MirrorState replica) {
        return replica.sync() == MirrorState.Sync.NEW && replica.since().isEmpty();
    }

    /** Why a member's replica cannot receive writes until an operator acts. */
    public static Optional<Reason> unusable(String member, MirrorState replica) {
        if (isMissing(replica)) {
            return Optional.of(ReasonCode.MIRROR_MISSING.blocks(
                    member + " has no replica of volume " + replica.volume(), rebuildHint(replica.group(), member)));
        }
        return replica.sync() == MirrorState.Sync.FAILED
                ? Optional.of(ReasonCode.MIRROR_FAILED.blocks(
                        "volume " + replica.volume() + " on " + member + " has failed: " + replica.detail(),
                        "fix the cause; or, " + rebuildHint(replica.group(), member)))
                : Optional.empty();
    }

    /** @param reported the states in each member's last heartbeat */
    public static List<Reason> unusable(List<Volume> volumes, Map<String, List<MirrorState>> reported) {
        return new TreeMap<>(reported)
                .entrySet().stream()
                        .flatMap(member -> member.getValue().stream()
                                .filter(replica -> volumes.stream()
                                        .anyMatch(volume -> volume.name().equals(replica.volume())))
                                .flatMap(replica -> unusable(member.getKey(), replica).stream()))
                        .toList();
    }

    /**
     * The standby's copies that are resynced only with an operator's consent. A copy that is still primary is left out,
     * because it may yet discard its held writes.
     *
     * @param reported the states in each member's last heartbeat
     */
    public static List<Reason> diverged(GroupDefinition group, String self, Map<String, List<MirrorState>> reported) {
        return group.standbyOf(self).stream()
                .flatMap(standby -> reported.getOrDefault(standby, List.of()).stream()
                        .filter(replica -> replica.sync() == MirrorState.Sync.SOLO
                                && replica.role() != MirrorState.Role.PRIMARY
                                && group.volume(replica.volume()).isPresent())
                        .map(replica -> diverged(group.name(), standby, replica)))
                .toList();
    }

    static Reason diverged(String group, String member, MirrorState replica) {
        return ReasonCode.MIRROR_DIVERGED.lossy(
                "split brain: " + member + " has writes on volume " + replica.volume() + " since "
                        + replica.since().map(Object::toString).orElse("an unknown time")
                        + " that this appliance never received",
                "to discard those writes (they are saved as a split-brain copy), run: sfo undo " + group
                        + " --accept-loss");
    }

    /**
     * Reports a replica as possibly behind if it was written under an older claim. Used when the standby has missed the
     * active appliance's last heartbeat. That heartbeat may have announced that the active appliance is serving without
     * its mirror under a new claim, as it does after a failed handover.
     */
    public static Optional<Reason> superseded(GroupDefinition group, Claim claim, List<MirrorState> own) {
        return own.stream()
                .filter(state -> claim.outranks(state.claim())
                        && group.volume(state.volume())
                                .filter(volume -> volume.kind().hasReplica())
                                .isPresent())
                .findFirst()
                .map(state -> ReasonCode.MIRROR_BEHIND.lossy(
                        "the local replica of volume " + state.volume() + " is older than claim " + claim.tag()
                                + ", under which " + claim.appliance() + " may have served alone",
                        "to fail over with the local data, run: sfo failover " + group.name() + " --accept-loss"));
    }

    static String rebuildHint(String group, String member) {
        return "to rebuild the replica, on the active appliance run: sfo group replace " + group + " " + member + " "
                + member;
    }

    /** The data loss that the volume's kind of replication causes in any failover, even with a healthy mirror. */
    public static Optional<Reason> inherentLoss(String group, Volume volume) {
        String remedy = "to fail over, run: sfo failover " + group + " --accept-loss";
        if (volume.bySnapshots()) {
            return Optional.of(ReasonCode.BY_SNAPSHOTS.lossy(
                    "volume " + volume.name()
                            + " is replicated by snapshots: a failover loses the writes since the last one",
                    remedy));
        }
        return volume.mirrorsAsynchronously()
                ? Optional.of(ReasonCode.MIRROR_ASYNC.lossy(
                        "volume " + volume.name()
                                + " is mirrored asynchronously: its replica is not crash-consistent, so a failover can lose or damage files, even fsynced ones",
                        remedy))
                : Optional.empty();
    }

    /**
     * The finding that the replicas may be out of date. After a reboot or a clock change, this appliance cannot prove
     * that {@code from} went down at the moment when replication stopped.
     */
    public static Reason lossTimeUnknown(String group, String from) {
        return ReasonCode.MIRROR_BEHIND.lossy(
                "this appliance was rebooted, its agent was restarted or its clock was set back after replication stopped,"
                        + " so there is no proof that "
                        + from + " stopped at the same time",
                "to fail over with the local data, run: sfo failover " + group + " --accept-loss");
    }
}
