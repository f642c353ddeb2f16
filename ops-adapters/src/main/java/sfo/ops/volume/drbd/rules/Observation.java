package sfo.ops.volume.drbd.rules;

import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/** Brings the record and the markers in line with the kernel's status, and ends connections that are not safe. */
public record Observation() implements Rule {
    @Override
    public boolean needsMetadata(DrbdFacts facts) {
        return facts.dependsOnMetadata() && !facts.is(DrbdStatus::isPrimary);
    }

    @Override
    public Decision<Action> decide(DrbdFacts facts) {
        Decision<Action> noted = noteDisks(facts);
        DrbdFacts known = noted.applyTo(facts);
        if (facts.is(now -> !now.isStandAlone()) && (mustStayDisconnected(known) || mustStopListening(known))) {
            return noted.run(Command.HANG_UP).repeat();
        }
        return noted.store(recordOf(known, DrbdStates.of(known)));
    }

    /** Records what a failed disk cannot record itself. After a reboot, such a disk would look current. */
    static Decision<Action> noteDisks(DrbdFacts facts) {
        Decision<Action> decision = facts.keep();
        MirrorRecord record = facts.record();
        if (facts.status().isEmpty()) {
            return decision;
        }
        DrbdStatus now = facts.status().get();
        if (now.isEqual()) {
            return decision.clear(
                    Marker.DETACHED, Marker.FAILED_ALONE, Marker.DISCARDABLE, Marker.DISTRUSTED, Marker.BLANK);
        }
        if (isServedFromReplica(facts)) {
            // A connection that outlives the failure handler has carried the writes that a frozen primary held.
            return now.disk() == Disk.Diskless
                    ? decision.set(Marker.DETACHED).clear(Marker.FAILED_ALONE)
                    : decision.set(Marker.DETACHED);
        }
        if (mustStayDisconnected(facts) && record.role() == Role.PRIMARY && !facts.has(Marker.DISCARDABLE)) {
            // Without a freeze, nothing shows that the writes since the loss of the replica were all held.
            return decision.store(facts.entering(Role.PRIMARY, Sync.SOLO));
        }
        if (now.isDetached() && record.role() == Role.SECONDARY && record.sync() == Sync.REPLICATING) {
            // If the primary has no disk either, it can acknowledge no further write.
            return decision.store(facts.entering(Role.SECONDARY, now.isPeerDetached() ? Sync.LOST : Sync.OUTDATED));
        }
        if (now.isInconsistent() && !now.isPrimary()) {
            // DRBD's own metadata now marks the disk as unusable.
            return decision.clear(Marker.DETACHED, Marker.FAILED_ALONE);
        }
        return decision;
    }

    /**
     * Whether a primary without a usable disk writes to a replica that has every earlier write. DRBD's word is not
     * enough for a detached disk: the replica must have been seen up to date before the disk failed.
     */
    private static boolean isServedFromReplica(DrbdFacts facts) {
        return facts.is(now -> now.isPrimary()
                && !now.isConsistent()
                && now.peerHasEveryWrite()
                && (!now.isDetached() || facts.record().sync() == Sync.REPLICATING));
    }

    /**
     * Whether this primary has lost its disk while its replica may be stale. Over a connection, DRBD would serve the
     * stale data. A frozen primary is left alone, because a disconnect would end the freeze.
     */
    public static boolean mustStayDisconnected(DrbdFacts facts) {
        return facts.is(now -> now.isPrimary() && now.isDetached() && !now.frozen())
                && !facts.has(Marker.DETACHED)
                && !isServedFromReplica(facts);
    }

    /** Whether a primary could connect by itself, and overwrite or mix data that the agents have not compared. */
    private static boolean mustStopListening(DrbdFacts facts) {
        boolean suspect = facts.record().sync() == Sync.SOLO || facts.has(Marker.DISTRUSTED);
        return facts.isManaged()
                && facts.is(now -> !now.isPrimary()
                        && !now.isConnected()
                        && (facts.has(Condition.UNINVITED) || (suspect && now.isConsistent())));
    }

    private static MirrorRecord recordOf(DrbdFacts facts, DrbdStates.State is) {
        MirrorRecord record = facts.record();
        boolean ended = record.role() == Role.PRIMARY && is.role() != Role.PRIMARY;
        boolean acknowledgesNothing =
                is.sync() == Sync.BLOCKED || (is.role() == Role.PRIMARY && facts.has(Marker.DISCARDABLE));
        if (ended || acknowledgesNothing || is.sync() == Sync.FAILED || is.sync() == record.sync()) {
            return record;
        }
        if (is.sync() == Sync.LOST) {
            return record.was(is.role(), Sync.LOST, facts.stamp().lastAlive(), record.boot());
        }
        boolean stillBehind = (is.sync() == Sync.SYNCING && record.sync() == Sync.SOLO)
                || (is.sync() == Sync.INCONSISTENT && (record.sync() == Sync.LOST || record.sync() == Sync.OUTDATED));
        return stillBehind
                ? record.was(is.role(), is.sync(), record.since(), facts.stamp().boot())
                : facts.entering(is.role(), is.sync());
    }
}
