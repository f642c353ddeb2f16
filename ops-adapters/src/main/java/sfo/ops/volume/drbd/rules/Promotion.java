package sfo.ops.volume.drbd.rules;

import java.util.Optional;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.drbd.rules.DrbdFacts.Stamp;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;

/**
 * Makes the resource primary. Unless the replica is connected and current, it is isolated first, because the former
 * primary may return.
 *
 * @param lossAccepted whether an operator has agreed to serve older data
 */
public record Promotion(Claim claim, boolean lossAccepted) implements Rule {
    @Override
    public Decision<Action> decide(DrbdFacts facts) {
        Decision<Action> decision = facts.keep();
        if (facts.needsStart()) {
            return decision.run(facts.isManaged() ? Command.START_OR_STOP : Command.START)
                    .repeat();
        }
        DrbdStatus now = facts.status().orElseThrow();
        // Accept a connection even if the local disk was detached, because DRBD then serves the data from the replica.
        boolean connected =
                now.peerHasEveryWrite() && !now.isPeerPrimary() && (now.isEqual() || facts.has(Marker.DETACHED));
        if (now.isPrimary()) {
            return decision.store(promoted(facts, connected));
        }
        if (!connected && facts.has(Marker.DETACHED) && !lossAccepted) {
            return decision.refuse(DrbdStates.missedWrites(facts.record()));
        }
        if (!connected && now.isDetached() && facts.isManaged()) {
            return decision.run(Command.REATTACH).repeat();
        }
        if (!connected && now.isInconsistent()) {
            return lossAccepted && facts.has(Condition.OLDER_COPY)
                    ? decision.run(Command.RESTORE_OLDER_COPY).repeat()
                    : decision.refuse("volume " + facts.volume().name()
                            + " is inconsistent: a resync did not finish, so this replica cannot be promoted."
                            + " Bring the primary back online first");
        }
        if (!now.quorum()) {
            Reason reason = DrbdStates.noQuorum(facts.volume().drbd().orElseThrow());
            return decision.refuse(reason.text() + ". " + reason.mend());
        }
        decision = decision.runIf(!connected && now.isConsistent(), Command.REQUIRE_OWN_DISK)
                .store(promoted(facts, connected))
                .clear(Marker.DISCARDABLE, Marker.DISTRUSTED);
        return connected
                ? decision.runIf(facts.isManaged(), Command.ENABLE_HOLD).run(Command.PROMOTE)
                : decision.clear(Marker.DETACHED)
                        .runIf(facts.isManaged(), Command.DISABLE_HOLD)
                        .run(Command.HANG_UP, now.disk() == Disk.Outdated ? Command.PROMOTE_OUTDATED : Command.PROMOTE);
    }

    private MirrorRecord promoted(DrbdFacts facts, boolean connected) {
        MirrorRecord record = facts.record();
        MirrorRecord next = record.of(facts.volume()).under(claim);
        if (record.role() == Role.PRIMARY) {
            return next;
        }
        Sync was = record.sync() == Sync.REPLICATING ? Sync.LOST : record.sync();
        Stamp stamp = facts.stamp();
        return next.after(Optional.of(
                        new MirrorRecord.Prior(Role.IDLE, record.claim(), was, record.since(), record.boot())))
                .linked(connected ? stamp.session() : "", "", Optional.empty())
                .was(Role.PRIMARY, connected ? Sync.REPLICATING : Sync.SOLO, stamp.now(), stamp.boot());
    }
}
