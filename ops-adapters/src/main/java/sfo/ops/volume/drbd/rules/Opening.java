package sfo.ops.volume.drbd.rules;

import java.util.Optional;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/**
 * Prepares a replica for the writes of the primary that owns {@code claim}. The agent opens a copy that reports SOLO only
 * with an operator's consent. A copy that turns out to have writes of its own is therefore recorded as SOLO and refused.
 */
public record Opening(Claim claim) implements Rule {
    @Override
    public boolean needsMetadata(DrbdFacts facts) {
        return !facts.needsStart()
                && facts.is(now -> !now.isPrimary() && !now.isConnected() && !now.isDetached())
                && !facts.has(Condition.DISCARDING);
    }

    @Override
    public Decision<Action> decide(DrbdFacts facts) {
        if (facts.needsStart()) {
            return facts.keep().run(Command.START).repeat();
        }
        DrbdStatus now = facts.status().orElseThrow();
        if (now.isPrimary()) {
            return facts.refuse(isPrimary(facts));
        }
        Decision<Action> decision = Observation.noteDisks(facts);
        if (now.isDetached() && facts.isManaged() && facts.has(Condition.RETRY_DUE)) {
            // A copy without its disk reports FAILED, so the agent has not asked for consent.
            Decision<Action> reattached = decision.run(Command.REATTACH);
            return facts.record().sync() == Sync.SOLO ? reattached.refuse(hasOwnWrites(facts)) : reattached.repeat();
        }
        if (now.isDetached() && (facts.isManaged() || !now.isConnected())) {
            return decision.refuse("the disk of volume " + facts.volume().name() + " has failed");
        }
        if (!needsMetadata(facts)) {
            return decision.run(Command.PAIR)
                    .store(opened(decision.applyTo(facts)))
                    .runIf(!now.isConnected() || DrbdFacts.hasSpares(facts.volume()), Command.CONNECT);
        }
        return beforeResync(decision.runIf(!now.isInconsistent(), Command.REQUIRE_OWN_DISK), decision.applyTo(facts));
    }

    private Decision<Action> beforeResync(Decision<Action> decision, DrbdFacts facts) {
        String name = facts.volume().name();
        if (facts.wroteAlone() == Evidence.UNKNOWN) {
            return decision.refuse("cannot read the DRBD metadata of volume " + name);
        }
        MirrorRecord record = facts.record();
        boolean consistent = facts.is(DrbdStatus::isConsistent);
        boolean alone = facts.wroteAlone() == Evidence.YES;
        boolean consented = consistent
                && (record.sync() == Sync.SOLO || (record.role() == Role.PRIMARY && record.sync() != Sync.REPLICATING));
        if (consistent && !consented && hasUnreportedWrites(facts)) {
            return decision.store(facts.standalone()).refuse(hasOwnWrites(facts));
        }
        boolean refused = facts.has(Condition.REFUSED);
        // A restored copy shares its generation identifiers with the other one, so the bitmap misses what differs.
        boolean full = consented
                || (consistent && facts.has(Marker.DISTRUSTED))
                || (alone && (refused || !facts.has(Marker.DISCARDABLE)))
                // The requesting primary might have no history in common with a spare.
                || (refused && DrbdFacts.hasSpares(facts.volume()));
        Decision<Action> opened = decision.run(Command.PAIR)
                .runIf(consented, Command.SAVE_SPLIT_BRAIN_COPY)
                .runIf(!consented && facts.isManaged() && record.sync() != Sync.NEW, Command.KEEP_OLDER_COPY)
                .runIf(full, Command.INVALIDATE)
                .runIf(!full && alone, Command.CONNECT_DISCARDING)
                .store(opened(facts));
        return (full ? opened.clear(Marker.DETACHED, Marker.FAILED_ALONE, Marker.DISCARDABLE) : opened)
                .run(Command.CONNECT);
    }

    /**
     * Whether clients may know of writes that only this copy has. A replica has such writes if its primary lost its disk.
     * An idle copy whose metadata says so was only promoted by a failover that rolled back.
     */
    private static boolean hasUnreportedWrites(DrbdFacts facts) {
        MirrorRecord record = facts.record();
        if (facts.has(Marker.DISCARDABLE) || record.sync() == Sync.NEW) {
            return false;
        }
        return facts.has(Marker.FAILED_ALONE)
                || (facts.wroteAlone() == Evidence.YES && (record.role() != Role.IDLE || facts.has(Marker.DETACHED)));
    }

    private MirrorRecord opened(DrbdFacts facts) {
        MirrorRecord record = facts.record();
        boolean same = record.role() == Role.SECONDARY
                && record.claim().equals(claim)
                && !record.session().isEmpty();
        Sync sync = record.role() == Role.PRIMARY ? Sync.LOST : record.sync();
        return record.of(facts.volume())
                .under(claim)
                .after(Optional.empty())
                .linked(same ? record.session() : facts.stamp().session(), "", Optional.empty())
                .was(Role.SECONDARY, sync, record.since(), facts.stamp().boot());
    }

    private static String hasOwnWrites(DrbdFacts facts) {
        return "the replica of volume " + facts.volume().name() + " has writes that the primary lacks";
    }

    private static String isPrimary(DrbdFacts facts) {
        return "volume " + facts.volume().name() + " is primary on this appliance under claim "
                + facts.record().claim().tag() + " and cannot accept writes from another primary; release it first";
    }

    /** See {@code ReplicaRole.distrustReplica}. */
    public record Distrust(boolean ahead) implements Rule {
        @Override
        public Decision<Action> decide(DrbdFacts facts) {
            Decision<Action> decision = facts.keep();
            if (facts.is(DrbdStatus::isPrimary)) {
                return decision.refuse(isPrimary(facts));
            }
            return decision.set(Marker.DISTRUSTED)
                    .store(ahead ? facts.standalone() : facts.record())
                    .runIf(facts.status().isPresent(), Command.HANG_UP);
        }
    }
}
