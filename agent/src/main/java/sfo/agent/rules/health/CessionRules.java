package sfo.agent.rules.health;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.protocol.model.Fault;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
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
