package sfo.agent.rules.definition;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;

/** Chooses the size, port and minor of a new DRBD resource. */
public final class ManagedDrbdRules {
    /** Resources that are configured by hand usually count from 0. */
    private static final int FIRST_MINOR = 100;

    private ManagedDrbdRules() {}

    /**
     * @param draft the volume with its devices as backings, and the first port that no known volume has
     * @param bytes the requested size; 0 for the capacity of the smaller device
     * @param surveys of every member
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
                Optional.of(new ManagedDrbd(id, firstFree(FIRST_MINOR, minors), draft.backing())));
    }

    private static int firstFree(int from, Set<Integer> used) {
        return IntStream.iterate(from, n -> n + 1)
                .filter(n -> !used.contains(n))
                .findFirst()
                .orElseThrow();
    }
}
