package sfo.agent.rules.member.replication;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import sfo.agent.rules.group.ResyncRate;
import sfo.agent.rules.progress.CopyFacts;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/**
 * The state of one group's replication.
 *
 * @param states the local mirrors, as last published
 * @param peers the mirror states in each peer's last heartbeat
 * @param copies the progress of each local copy, if any is known
 * @param running the name and volume of each task in progress
 * @param obstacles why each volume's mirror did not start
 * @param rates the speed of each volume's resync
 */
public record ReplicationMemory(
        Optional<Assignment> assignment,
        Optional<List<MirrorState>> states,
        Map<String, List<MirrorState>> peers,
        Map<String, CopyFacts> copies,
        boolean lossAccepted,
        Reading reading,
        Set<String> running,
        Map<String, String> obstacles,
        Map<String, ResyncRate> rates) {
    public static final ReplicationMemory EMPTY = new ReplicationMemory(
            Optional.empty(), Optional.empty(), Map.of(), Map.of(), false, Reading.IDLE, Set.of(), Map.of(), Map.of());

    /** Whether the local states are being read. */
    public enum Reading {
        IDLE,
        RUNNING,
        /** A mirror has changed since the read began, so another read must follow. */
        OUTDATED
    }

    static String key(String task, String volume) {
        return task + " " + volume;
    }

    public PrimaryState stateOf(String self, MirrorState mirror) {
        Optional<Assignment> active = assignment.filter(
                it -> it.active() && it.group().volume(mirror.volume()).isPresent());
        if (active.isEmpty() || mirror.role() != Role.PRIMARY) {
            return PrimaryState.INACTIVE;
        }
        if (mirror.sync() == Sync.REPLICATING) {
            return unconfirmed(self, mirror).isEmpty() ? PrimaryState.REPLICATING : PrimaryState.UNCONFIRMED;
        }
        if (mirror.sync() == Sync.BLOCKED) {
            return PrimaryState.BLOCKED;
        }
        if (mirror.sync() != Sync.SOLO) {
            return PrimaryState.RESYNCING;
        }
        if (active.get().unmirrored().contains(mirror.volume())) {
            return PrimaryState.DISABLED;
        }
        return running.contains(key("connect", mirror.volume())) ? PrimaryState.CONNECTING : PrimaryState.STANDALONE;
    }

    List<String> unconfirmed(String self, MirrorState primary) {
        return ReplicaRules.unconfirmed(assignment.orElseThrow().group(), self, primary, peers);
    }
}
