package sfo.agent.rules.health;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import sfo.protocol.model.Fault;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ProgressRecord;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeProgress;
import sfo.protocol.peer.GroupMessage.Beat;

/**
 * Decides whether an appliance whose storage has failed can hand a group to its standby without losing a write (I4).
 */
public final class CessionRules {
    private static final Set<Sync> INTACT = Set.of(Sync.REPLICATING, Sync.LOST, Sync.CLEAN);

    private CessionRules() {}

    /**
     * Why the replicas on the heartbeat's sender may lack an acknowledged write.
     *
     * @param own the owner's mirror states
     * @param failed the volumes whose storage has failed
     * @param recorded whether the owner's replica vote record lists the sender as up to date
     */
    public static Optional<Reason> against(
            GroupDefinition group, List<MirrorState> own, Set<String> failed, Beat standby, boolean recorded) {
        return group.mirroredVolumes().stream()
                // With asynchronous or snapshot replication, a failed volume counts as incomplete, because it can no
                // longer send the writes that its replica lacks.
                .filter(volume ->
                        (failed.contains(volume.name()) && (volume.mirrorsAsynchronously() || volume.bySnapshots()))
                                || !isComplete(volume, own, standby.mirrors(), recorded))
                .findFirst()
                .map(volume -> behind(group.name(), volume.name(), standby.from()));
    }

    /** A volume whose replica on the heartbeat's sender lacks a write that the voters know to be acknowledged. */
    public static Optional<String> lacksProgress(ProgressRecord known, Beat standby) {
        return known.volumes().entrySet().stream()
                .filter(entry -> reported(standby, entry.getKey())
                        .filter(copy -> !copy.includes(entry.getValue()))
                        .isPresent())
                .map(Map.Entry::getKey)
                .sorted()
                .findFirst();
    }

    private static Optional<VolumeProgress> reported(Beat standby, String volume) {
        return standby.progress().map(report -> report.copies().get(volume));
    }

    /**
     * An owner whose copy of at least one volume is old or missing.
     *
     * @param found returns what the disk of a volume says
     */
    public record OutdatedOwner(
            String name,
            List<MirrorState> states,
            List<String> outdated,
            ProgressRecord known,
            Function<String, Optional<VolumeProgress>> found) {}

    /**
     * Why the standby's replicas may not be the newest copies that exist. The owner's records were restored or lost with its
     * data, so they cannot vouch for the standby. Call this only if {@link #lacksProgress} finds nothing.
     */
    public static Optional<Reason> against(GroupDefinition group, OutdatedOwner owner, Beat standby) {
        return group.mirroredVolumes().stream()
                .filter(volume ->
                        volume.mirrorsAsynchronously() || volume.bySnapshots() || !isNewest(volume, owner, standby))
                .findFirst()
                .map(volume -> behind(group.name(), volume.name(), standby.from()));
    }

    private static boolean isNewest(Volume volume, OutdatedOwner owner, Beat standby) {
        String name = volume.name();
        // Only a copy that has been read is known to be old. One that cannot be read may have the newest writes.
        boolean old =
                owner.outdated().contains(name) && owner.found().apply(name).isPresent();
        boolean wroteAlone = !old
                && of(volume, owner.states())
                        .filter(own -> own.sync() != Sync.SOLO)
                        .isEmpty();
        // The last write on the owner's disk may not have been acknowledged.
        boolean ownerAhead = owner.found()
                .apply(name)
                .flatMap(own -> reported(standby, name).filter(copy -> own.includes(copy.at(copy.index() + 2))))
                .isPresent();
        return !wroteAlone
                && !ownerAhead
                && of(volume, standby.mirrors())
                        .filter(replica -> INTACT.contains(replica.sync()))
                        .filter(replica -> owner.known().volumes().containsKey(name)
                                ? standby.progress()
                                        .filter(it -> it.known().volumes().containsKey(name))
                                        .isPresent()
                                : replica.claim().appliance().equals(owner.name()))
                        .isPresent();
    }

    private static boolean isComplete(
            Volume volume, List<MirrorState> own, List<MirrorState> reported, boolean recorded) {
        return of(volume, own)
                .filter(primary -> recorded || vouches(primary))
                .flatMap(primary -> of(volume, reported)
                        .filter(replica -> INTACT.contains(replica.sync())
                                && replica.claim().equals(primary.claim())))
                .isPresent();
    }

    private static boolean vouches(MirrorState primary) {
        return primary.sync() == Sync.REPLICATING
                || primary.sync() == Sync.CLEAN
                || primary.otherCopies().peerComplete();
    }

    private static Optional<MirrorState> of(Volume volume, List<MirrorState> states) {
        return states.stream()
                .filter(state -> state.volume().equals(volume.name()))
                .findFirst();
    }

    /** Whether a disk of DRBD hangs. DRBD can give it up only by force, which may crash the kernel. */
    public static boolean blocksRelease(GroupDefinition group, List<Fault> faults) {
        return faults.stream()
                .filter(fault -> fault.kind() == Fault.Kind.DISK && fault.hangs())
                .anyMatch(fault ->
                        group.volume(fault.name()).flatMap(Volume::managedDrbd).isPresent());
    }

    public static Reason behind(String group, String volume, String standby) {
        return ReasonCode.MIRROR_BEHIND.lossy(
                "the replica of volume " + volume + " on " + standby + " is not known to have every write",
                "repair this appliance; or power it off, and on " + standby + " run: sfo check " + group);
    }
}
