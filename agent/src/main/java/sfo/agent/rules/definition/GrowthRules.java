package sfo.agent.rules.definition;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeKind;

/** Decides whether a volume or LUN may grow. An invalid size throws {@link Invalid}. */
public final class GrowthRules {
    private static final long MIB = 1 << 20;
    /**
     * A device is zeroed in parts of this size, so that a hard disk can finish each part before the request times out.
     */
    private static final long PART = 256 * MIB;

    private GrowthRules() {}

    /** The volume with the new size, which may be its current one. */
    public static Volume grown(GroupDefinition group, String name, long bytes) {
        Volume volume = group.volume(name).orElseThrow(() -> DefinitionRules.noVolume(group, name));
        if (volume.bySnapshots()) {
            throw new Invalid(
                    "volume",
                    name,
                    "a volume with a size of its own; this one uses the free space of its pool,"
                            + " so enlarge the pool on every member instead");
        }
        needLarger("volume " + name, volume.bytes(), bytes);
        return volume.withBytes(bytes);
    }

    public static GroupDefinition withVolumeSize(GroupDefinition group, String name, long bytes) {
        Volume grown = grown(group, name, bytes);
        return group.withVolumes(group.volumes().stream()
                .map(volume -> volume.name().equals(name) ? grown : volume)
                .toList());
    }

    public static Lun lun(GroupDefinition group, String target, int number) {
        List<Lun> luns = TargetRules.need(group, target).luns();
        return luns.stream()
                .filter(lun -> lun.number() == number)
                .findFirst()
                .orElseThrow(() -> Invalid.notFound(
                        "LUN",
                        number,
                        "one of "
                                + luns.stream()
                                        .map(lun -> String.valueOf(lun.number()))
                                        .collect(Collectors.joining(", "))));
    }

    public static GroupDefinition withLunSize(GroupDefinition group, String name, int number, long bytes) {
        IscsiTarget target = TargetRules.need(group, name);
        long current = lun(group, name, number).bytes();
        needLarger("LUN " + number, current, bytes);
        if (bytes != current && bytes < current + MIB) {
            throw new Invalid("size", bytes, "at least 1 MiB more than the current " + current + " bytes");
        }
        List<Lun> luns = target.luns().stream()
                .map(lun -> lun.number() == number ? lun.withBytes(bytes) : lun)
                .toList();
        return TargetRules.with(group, target, target.withLuns(luns));
    }

    private static void needLarger(String what, long current, long bytes) {
        if (bytes < current) {
            throw new Invalid(
                    "size", shown(bytes), "more than the current " + shown(current) + ": " + what + " cannot shrink");
        }
        if (bytes != current && bytes % MIB != 0) {
            throw new Invalid("size", bytes, "a multiple of 1 MiB, such as " + shown((bytes / MIB + 1) * MIB));
        }
    }

    /** Formats a size as {@code --size} accepts it, without rounding. */
    public static String shown(long bytes) {
        int unit = Math.min(4, Long.numberOfTrailingZeros(bytes) / 10);
        return (bytes >> (10 * unit)) + List.of("", "K", "M", "G", "T").get(unit);
    }

    /**
     * The size to reach in the next step, once {@code prepared} bytes are ready. Devices grow one part at a time. Files
     * are sparse and grow in one step.
     */
    public static long nextSize(Volume grown, long prepared) {
        boolean mayBeDevice = grown.kind() instanceof VolumeKind.BuiltIn
                && grown.backing().values().stream().anyMatch(path -> path.startsWith("/dev/"));
        return mayBeDevice || grown.managedDrbd().isPresent()
                ? Math.min(grown.bytes(), (prepared / PART + 1) * PART)
                : grown.bytes();
    }

    /**
     * Why the volume cannot grow now.
     *
     * @param mirrors the states on the active appliance
     */
    public static List<Reason> obstacles(
            GroupDefinition group, Volume volume, List<MirrorState> mirrors, List<Views.SurveyView> surveys) {
        List<Reason> reasons = new ArrayList<>(members(group, surveys));
        boolean replicating = mirrors.stream()
                .anyMatch(
                        state -> state.volume().equals(volume.name()) && state.sync() == MirrorState.Sync.REPLICATING);
        if (volume.kind().hasReplica() && !replicating) {
            reasons.add(ReasonCode.MIRROR_UNFIT.blocks(
                    "the replica of volume " + volume.name() + " is not up to date",
                    "wait for it, or find the cause with: sfo volume show " + group.name()));
        }
        return reasons;
    }

    /** Checks that every member responds, because any of them may have to take over. */
    public static List<Reason> members(GroupDefinition group, List<Views.SurveyView> surveys) {
        List<Reason> reasons = new ArrayList<>(Prerequisites.tooOld(surveys));
        for (String member : group.members()) {
            if (Views.SurveyView.of(member, surveys).isEmpty()) {
                reasons.add(
                        ReasonCode.MEMBER_SILENT.blocks(member + " is not responding", "start the agent on " + member));
            }
        }
        return reasons;
    }

    /** Describes the impact of growing the volume, for the operator to read first. */
    public static String impact(Volume volume) {
        String pause = volume.kind() instanceof VolumeKind.BuiltIn
                ? "Reads and writes pause briefly while the mirror restarts; clients stay connected."
                : "Clients are not interrupted.";
        return volume.hasPool() ? pause + " With zfs-fuse, the pool grows only at the next move or failover." : pause;
    }
}
