package sfo.agent.rules.readiness;

import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.peer.GroupMessage.Beat;

/** Decisions about spares: the members of a mirrored group other than the active appliance and its standby. */
public final class SpareRules {
    private static final Set<Sync> INCOMPLETE = EnumSet.of(Sync.NEW, Sync.INCONSISTENT, Sync.FAILED);

    private SpareRules() {}

    public static boolean hasSpare(GroupDefinition group) {
        return group.members().stream().anyMatch(group::isSpare);
    }

    /**
     * Why a failover to a spare is refused. A spare that used to be the standby still has a complete but older copy.
     * Serving that copy loses writes, so it is allowed only if the standby cannot take over.
     *
     * @param beats the last heartbeats of the members that respond
     */
    public static Optional<Reason> against(
            GroupDefinition group, String self, String from, List<MirrorState> own, Map<String, Beat> beats) {
        if (!group.isSpare(self)) {
            return Optional.empty();
        }
        Optional<String> standby = group.standbyOf(from);
        boolean standbyUsable = standby.map(beats::get)
                .filter(beat -> beat.mirrors().isEmpty() || isComplete(group, beat.mirrors()))
                .isPresent();
        String text = self + " is a spare: the volumes are "
                + standby.map(it -> "mirrored to " + it).orElse("not mirrored to any member");
        String there = standby.map(it -> "on " + it + ", run: sfo check " + group.name())
                .orElse("bring " + from + " back online");
        return Optional.of(
                standbyUsable || !isComplete(group, own)
                        ? ReasonCode.SPARE.blocks(text, there)
                        : ReasonCode.SPARE.lossy(
                                text + ", and " + self + " has only an older copy",
                                there
                                        + "; if no other member can take over, to serve the older copy, run: sfo failover "
                                        + group.name() + " --accept-loss"));
    }

    /** A spare with a complete but older copy, if no responding standby has a complete one. */
    public static Optional<String> withLastCopy(GroupDefinition group, Collection<Beat> beats) {
        List<String> complete = beats.stream()
                .filter(beat -> isComplete(group, beat.mirrors()))
                .map(Beat::from)
                .sorted()
                .toList();
        return complete.stream().findFirst().filter(any -> complete.stream().allMatch(group::isSpare));
    }

    private static boolean isComplete(GroupDefinition group, List<MirrorState> states) {
        return group.mirroredVolumes().stream()
                .allMatch(volume -> states.stream()
                        .anyMatch(state -> state.volume().equals(volume.name()) && !INCOMPLETE.contains(state.sync())));
    }

    /**
     * The findings for a failover to a spare. If the spare cannot take over anyway, findings about its replicas are
     * omitted.
     */
    public static List<Reason> with(Optional<Reason> spare, List<Reason> found) {
        boolean blocks =
                spare.filter(reason -> reason.weight() == Weight.BLOCKS).isPresent();
        return Stream.concat(
                        spare.stream(),
                        found.stream()
                                .filter(reason -> !blocks
                                        || !ReasonCode.anyOf(
                                                        ReasonCode.MIRROR_UNFIT,
                                                        ReasonCode.MIRROR_BEHIND,
                                                        ReasonCode.REPLICAS_APART)
                                                .test(reason)))
                .toList();
    }

    /**
     * The member that becomes the standby if there is none: the home first, then in the order of the members.
     *
     * @param ahead whether a member has writes that the active appliance lacks. Such a member comes before all others,
     *     because its copy can be recognised as newer, and saved, only until the volume's progress has passed it (I4)
     */
    public static Optional<String> choice(
            GroupDefinition group, String active, Map<String, Beat> beats, Predicate<String> ahead) {
        return MaintenanceRules.destinations(group, active).stream()
                .sorted(Comparator.comparing(ahead.negate()::test))
                .filter(member -> UndoRules.mayReturn(member, Optional.ofNullable(beats.get(member)), group.name())
                        .isEmpty())
                .findFirst();
    }

    /** The faults of the members' replicas. Faults on a spare are only warnings. */
    public static List<Reason> unusable(GroupDefinition group, Map<String, List<MirrorState>> reported) {
        return new TreeMap<>(reported)
                .entrySet().stream()
                        .flatMap(member ->
                                ReplicaRules.unusable(group.volumes(), Map.of(member.getKey(), member.getValue()))
                                        .stream()
                                        .map(reason -> weighed(group, member.getKey(), reason)))
                        .toList();
    }

    /** Downgrades a finding about a spare to a warning. */
    public static Reason weighed(GroupDefinition group, String member, Reason reason) {
        return group.isSpare(member) ? reason.withWeight(Weight.WARNS) : reason;
    }
}
