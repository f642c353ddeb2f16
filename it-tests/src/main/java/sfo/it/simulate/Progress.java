package sfo.it.simulate;

import java.util.Map;
import java.util.Optional;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.replication.MirrorInput;
import sfo.agent.rules.progress.StoredProgress;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.VolumeProgress;

/**
 * One appliance's probe and progress file. A stamp is a negative record in the volume's data, so it is mirrored, resynced
 * and restored like a client's write.
 */
final class Progress {
    private final Participant participant;
    private final World world;

    StoredProgress file = StoredProgress.NONE;
    private long writes;

    Progress(Participant participant) {
        this.participant = participant;
        this.world = participant.world;
    }

    static int index(VolumeCopy copy) {
        // The set is sorted.
        return copy.data.isEmpty() ? 0 : Math.max(0, -copy.data.iterator().next());
    }

    private static VolumeProgress at(int index) {
        return new VolumeProgress("fs", index, 4096);
    }

    /** Writes a stamp, and returns the progress if the write is acknowledged. */
    Map<String, VolumeProgress> probe() {
        int next = index(participant.copy) + 1;
        if (!world.progress
                || !participant.isServing()
                || participant.faults.failsClients()
                || !participant.group.mirror.write(participant, -next)) {
            return Map.of();
        }
        participant.group.restores.onStamp(next, participant.copy.sync == Sync.REPLICATING);
        return Map.of(Group.VOLUME, at(next));
    }

    void read(MemberEffect.ReadProgress request) {
        participant.node.later(world.mishap(0.02) ? world.randomInt(10_000) : 5 + world.randomInt(50), () -> {
            Optional<VolumeProgress> found =
                    Optional.of(at(index(participant.copy))).filter(any -> !participant.copy.broken);
            participant.take(new Input.ProgressRead(Group.VOLUME, request.subject(), found, ""));
        });
    }

    void store(MemberEffect.StoreProgress request) {
        long mine = ++writes;
        participant.node.later(1 + world.randomInt(20), () -> {
            if (mine == writes && participant.node.stores()) {
                file = request.progress();
                participant.take(new Input.ProgressStored(file));
            }
        });
    }

    void publish(MemberEffect.PublishCopies request) {
        participant.replication.take(new MirrorInput.Copies(request.copies()));
    }

    /** The index that this voter has stored. */
    long remembered() {
        return file.known()
                .volumes()
                .getOrDefault(Group.VOLUME, VolumeProgress.NONE)
                .index();
    }
}
