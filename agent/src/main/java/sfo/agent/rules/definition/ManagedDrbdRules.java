package sfo.agent.rules.definition;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeKind;

/** Chooses the size, port, minor and encryption of a new DRBD resource. */
public final class ManagedDrbdRules {
    /** The lowest minor number to use. Manually configured resources usually count from 0. */
    private static final int FIRST_MINOR = 100;

    private ManagedDrbdRules() {}

    /**
     * @param draft the volume with its devices as backings, and the first port that no known volume has
     * @param bytes the requested size; 0 for the capacity of the smaller device
     * @param surveys the surveys of every member
     */
    public static Volume plan(
            String group,
            Volume draft,
            long bytes,
            String id,
            Collection<GroupDefinition> known,
            List<ManagedDrbd.Survey> surveys) {
        long capacity = ManagedDrbd.capacity(
                surveys.stream().mapToLong(ManagedDrbd.Survey::bytes).min().orElseThrow());
        if (bytes > capacity) {
            throw new Invalid(
                    "size",
                    bytes,
                    "at most " + (capacity >> 20) + "M, which the smaller device holds besides DRBD's metadata");
        }
        Set<Integer> minors = new HashSet<>();
        Set<Integer> ports = new HashSet<>();
        for (ManagedDrbd.Survey survey : surveys) {
            minors.addAll(survey.minors());
            ports.addAll(survey.ports());
        }
        known.stream()
                .flatMap(each -> each.volumes().stream())
                .flatMap(volume -> volume.managedDrbd().stream())
                .forEach(managed -> minors.add(managed.minor()));
        String backing = Volume.DRBD + ManagedDrbd.resource(group, draft.name());
        return new Volume(
                draft.name(),
                bytes == 0 ? capacity : bytes,
                draft.fileSystem(),
                draft.mode(),
                draft.onLinkLoss(),
                firstFree(draft.port(), ports),
                draft.backing().keySet().stream().collect(Collectors.toMap(member -> member, member -> backing)),
                Optional.of(new ManagedDrbd(
                        id,
                        firstFree(FIRST_MINOR, minors),
                        draft.backing(),
                        surveys.stream().anyMatch(ManagedDrbd.Survey::encrypts))));
    }

    /**
     * Why DRBD's metadata does not fit behind data that is already on a member's device.
     *
     * @param bytes how much of the device the data occupies
     * @param shrink how to make room instead; empty if there is no way
     */
    public static Optional<Reason> withoutRoom(
            String member, String device, long deviceBytes, long bytes, Optional<String> shrink) {
        long missing = bytes - ManagedDrbd.capacity(deviceBytes);
        return missing <= 0
                ? Optional.empty()
                : Optional.of(ReasonCode.BACKING_UNUSABLE.blocks(
                        member + ": " + device + " has no room for DRBD's metadata behind " + bytes + " bytes of data",
                        "use --engine builtin, or enlarge the device by "
                                + (((missing + missing / 32_000) >> 20) + 2) + " MiB"
                                + shrink.map(how -> ", or " + how).orElse("")));
    }

    /**
     * Refuses disks whose sector sizes differ between members. DRBD passes requests on unchanged, so the disk with the
     * larger sectors would reject small requests. A file system made for smaller sectors could not be mounted from that
     * disk either.
     */
    public static Optional<Reason> mixedSectors(String volume, Map<String, ManagedDrbd.Survey> surveys) {
        Map<String, Integer> sizes = new TreeMap<>();
        surveys.forEach((member, survey) -> sizes.put(member, survey.sectorBytes()));
        sizes.values().removeIf(bytes -> bytes == 0);
        if (Set.copyOf(sizes.values()).size() < 2) {
            return Optional.empty();
        }
        return Optional.of(ReasonCode.BACKING_UNUSABLE.blocks(
                "the disks of DRBD volume " + volume + " have different logical sector sizes: "
                        + sizes.entrySet().stream()
                                .map(size -> size.getValue() + " bytes on " + size.getKey())
                                .collect(Collectors.joining(", ")),
                "choose disks of the same sector size with --backing; to list the sizes, run: lsblk -o NAME,LOG-SEC"));
    }

    /** Refuses a new resource that is to be encrypted while a member cannot encrypt. */
    public static List<Reason> withoutWireGuard(Map<String, ManagedDrbd.Survey> surveys) {
        if (surveys.values().stream().noneMatch(ManagedDrbd.Survey::encrypts)) {
            return List.of();
        }
        return surveys.entrySet().stream()
                .flatMap(survey -> survey.getValue().tunnelLack().stream()
                        .map(lack -> ReasonCode.BACKING_UNUSABLE.blocks(
                                survey.getKey() + " cannot encrypt DRBD's link without " + lack,
                                "install that, or use --engine builtin; or, only on a trusted storage network, set"
                                        + " encrypt-drbd = false in sfo.conf on every member and restart the agents")))
                .toList();
    }

    /** The commands that shrink an unmounted file system so that DRBD's metadata fits; empty unless it is ext4. */
    public static Optional<String> shrinking(Volume.FileSystem type, String device, long deviceBytes) {
        return Optional.of("run: e2fsck -f " + device + " && resize2fs " + device + " "
                        + (ManagedDrbd.capacity(deviceBytes) >> 20) + "M")
                .filter(command -> type == Volume.FileSystem.EXT4);
    }

    /** Why a volume cannot be converted to DRBD, whatever its devices are like. */
    public static Optional<String> againstConversion(GroupDefinition group, Volume volume) {
        if (!(volume.kind() instanceof VolumeKind.BuiltIn)) {
            return Optional.of("it does not use the built-in mirror");
        }
        return volume.hasPool()
                ? Optional.of("it is a ZFS pool; expected ext4, XFS or btrfs")
                : EngineRules.againstDrbd(group.members(), volume.backing(), volume.mode(), volume.onLinkLoss());
    }

    /** The definition in which {@code planned} has taken the place of {@code former}. */
    public static GroupDefinition converted(GroupDefinition group, Volume former, Volume planned) {
        if (!group.volumes().contains(former)) {
            throw new Invalid("volume", former.name(), "no other change meanwhile; repeat the command");
        }
        return group.withVolumes(group.volumes().stream()
                .map(volume -> volume.equals(former) ? planned : volume)
                .toList());
    }

    private static int firstFree(int from, Set<Integer> used) {
        return IntStream.iterate(from, n -> n + 1)
                .filter(n -> !used.contains(n))
                .findFirst()
                .orElseThrow();
    }
}
