package sfo.ops.volume.drbd.rules;

import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/**
 * Tries the failed disk of a managed replica again. This needs no primary, because the replica may be the only current
 * copy.
 */
public record DiskRetry() implements Rule {
    @Override
    public Decision<Action> decide(DrbdFacts facts) {
        boolean due = facts.isManaged() && isFailedReplica(facts) && facts.has(Condition.RETRY_DUE);
        return Observation.noteDisks(facts).runIf(due, Command.REATTACH);
    }

    /** A failover that rolls back leaves the replica idle, without the markers of a primary whose disk has failed. */
    public static boolean isFailedReplica(DrbdFacts facts) {
        MirrorRecord record = facts.record();
        boolean wasPrimary = record.sync() == Sync.SOLO || facts.has(Marker.DETACHED) || facts.has(Marker.DISCARDABLE);
        return facts.is(now -> now.isDetached() && !now.isPrimary())
                && (record.role() == Role.SECONDARY || (record.role() == Role.IDLE && !wasPrimary));
    }
}
