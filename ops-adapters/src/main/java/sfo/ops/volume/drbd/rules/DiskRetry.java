package sfo.ops.volume.drbd.rules;

import java.util.function.Predicate;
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
    public Decision<Command> decide(DrbdFacts facts) {
        return Observation.noteDisks(facts)
                .runIf(
                        facts.isManaged()
                                && isReplica(facts.record(), facts::has)
                                && facts.is(now -> now.isDetached() && !now.isPrimary())
                                && facts.has(Condition.RETRY_DUE),
                        Command.REATTACH);
    }

    /** A failover that rolls back leaves the replica idle, without the markers of a primary whose disk has failed. */
    public static boolean isReplica(MirrorRecord record, Predicate<Marker> isSet) {
        return record.role() == Role.SECONDARY
                || (record.role() == Role.IDLE
                        && record.sync() != Sync.SOLO
                        && !isSet.test(Marker.DETACHED)
                        && !isSet.test(Marker.DISCARDABLE));
    }
}
