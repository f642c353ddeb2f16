package sfo.ops.volume.drbd;

import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/** Prepares a DRBD resource for the writes of a primary. Call with the monitor of the {@link DrbdVolume} held. */
record DrbdReplica(Exec exec, DrbdVolume side, Volume volume) {
    /** See {@code Mirror.openTarget}. Returns the name of the session. */
    String open(Claim claim, Call call) throws HostException {
        if (volume.managedDrbd().isPresent()) {
            side.file.need().refuseFormerDisk(side.files().self(), volume);
        }
        DrbdStatus now = side.up(volume, call);
        MirrorRecord record = side.file.need();
        if (now.isPrimary()) {
            throw new HostException("volume " + volume.name() + " is primary on this appliance under claim "
                    + record.claim().tag() + " and cannot accept writes from another primary; release it first");
        }
        Claims.refuseStale(record, claim);
        if (now.isDetached() && volume.managedDrbd().isPresent()) {
            now = side.reattach(volume, call);
        }
        if (!now.isConnected() && !now.isInconsistent()) {
            side.disk.requireSame(volume, call);
        }
        boolean refused = side.link.wasRefused(now, claim);
        side.link.pairWith(volume, claim.appliance(), call);
        boolean alone = !now.isConnected() && !side.isDiscarding(now) && side.wroteAlone(volume, call);
        boolean distrusted = side.distrusted.isSet() && now.isConsistent();
        boolean discardable = side.discardable.isSet() && !distrusted;
        if (alone
                && !distrusted
                && !discardable
                && record.role() == Role.SECONDARY
                && (record.sync() == Sync.LOST
                        || (record.sync() == Sync.OUTDATED && side.skippedResync(volume, now, call)))) {
            // Record the replica as standalone, so that overwriting it needs an operator's consent. It is ahead of its
            // primary, which happens only if the primary lost its disk.
            side.file.save(record.as(Role.IDLE, Sync.SOLO, record.since()));
            throw new HostException(
                    "the replica of volume " + volume.name() + " has writes that the primary's disk has missed");
        }
        if (alone && side.dependsOnMetadata(record)) {
            // The disk may have been absent when the caller checked for writes that need an operator's consent.
            side.file.save(record.as(Role.IDLE, Sync.SOLO, record.since()));
            throw new HostException("volume " + volume.name() + " has writes that the primary never received");
        }
        boolean diverged =
                (alone || distrusted) && !discardable && (record.sync() == Sync.SOLO || record.role() == Role.PRIMARY);
        if (diverged) {
            keep(record, call);
        }
        MirrorRecord next = opened(record, claim);
        if (!diverged && volume.managedDrbd().isPresent()) {
            side.older(volume).follow(next, now, call);
        }
        if (alone && discardable && !refused) {
            side.discardOwnWrites(volume, now, call);
        } else if (alone || distrusted || (refused && DrbdLink.hasSpares(volume))) {
            // Accept a full resync. The requesting primary is authorised, but its DRBD metadata might have no history
            // in common with that of a spare.
            side.giveUp(volume, call);
        }
        side.file.save(next);
        side.connect(volume, call);
        side.link.onInvited(claim);
        return next.session();
    }

    /** See {@code Mirror.distrustReplica}. */
    void distrust(boolean ahead, Call call) throws HostException {
        Optional<DrbdStatus> now = side.status(volume, call);
        if (now.filter(DrbdStatus::isPrimary).isPresent()) {
            throw new HostException("volume " + volume.name() + " is primary on this appliance; release it first");
        }
        MirrorRecord record = side.file.need();
        side.distrusted.set();
        if (ahead) {
            side.discardable.clear();
            side.file.save(record.was(Role.IDLE, Sync.SOLO, record.since(), record.boot()));
        }
        if (now.isPresent()) {
            side.hangUp(volume, now.get(), call);
        }
    }

    private MirrorRecord opened(MirrorRecord record, Claim claim) {
        boolean same = record.role() == Role.SECONDARY
                && record.claim().equals(claim)
                && !record.session().isEmpty();
        return record.of(volume)
                .under(claim)
                .after(Optional.empty())
                .linked(same ? record.session() : RecordStamps.newSession(), "", Optional.empty())
                .as(Role.SECONDARY, record.role() == Role.PRIMARY ? Sync.LOST : record.sync(), record.since());
    }

    /** Saves the data that was written here while standalone as a split-brain copy. */
    private void keep(MirrorRecord record, Call call) throws HostException {
        SplitBrainCopy kept = side.kept;
        if (kept == null || kept.failed() || !kept.isOf(record)) {
            kept = SplitBrainCopy.begin(exec, side.below(record.volume(), call), side.folder(), record, call);
            side.kept = kept;
        }
        kept.need(call);
        side.kept = null;
    }
}
