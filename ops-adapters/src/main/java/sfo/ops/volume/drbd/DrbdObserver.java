package sfo.ops.volume.drbd;

import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.OtherCopies;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;

/**
 * Reads the kernel's state of one resource, and brings the record, the write hold and the older copy in line with it. Call
 * with the monitor of the {@link DrbdVolume} held.
 */
record DrbdObserver(DrbdVolume side) {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdObserver.class);

    MirrorState examine(Call call) throws HostException {
        Volume volume = side.file.need().volume();
        boolean managed = side.backing(volume).isPresent();
        Optional<DrbdStatus> now = side.status(volume, call);
        if (managed && now.isPresent() && adjust(volume, now.get(), call)) {
            now = side.status(volume, call);
        }
        if (now.isPresent() && !now.get().isStandAlone() && side.mustStayDisconnected(volume, now.get(), call)) {
            LOG.warn("Disconnecting {}: its disk failed before the replica was resynced", DrbdVolume.resource(volume));
            side.hangUp(volume, now.get(), call);
            side.file.save(side.file.need().in(Sync.SOLO, RecordStamps.now()));
            now = side.status(volume, call);
        }
        now = now.map(status -> isStaleReplica(volume, status, call) ? status.outdated() : status);
        if (now.isPresent()) {
            noteDisk(now.get(), call);
        }
        MirrorRecord record = side.file.need();
        Optional<String> unusable = managed ? unusable(record, now, call) : Optional.empty();
        MirrorState is = unusable.isPresent()
                ? record.state(
                        record.role() == Role.PRIMARY ? Role.IDLE : record.role(), Sync.FAILED, 0, unusable.get())
                : side.state(record, now, call);
        record(record, is, call);
        record = side.file.need();
        if (managed && now.isPresent()) {
            side.older(volume).follow(record, now.get(), call);
        }
        return described(
                record.state(is.role(), is.sync(), is.bytesBehind(), is.detail())
                        .withResync(is.resync()),
                now,
                call);
    }

    private boolean isStaleReplica(Volume volume, DrbdStatus now, Call call) {
        return now.hasEveryWrite() && now.isPeerDetached() && side.skippedResync(volume, now, call);
    }

    /**
     * Applies the changes that the resource's current status calls for. Returns whether the kernel's state may have
     * changed as a result.
     */
    private boolean adjust(Volume volume, DrbdStatus now, Call call) throws HostException {
        side.interrupted |= !now.isEqual();
        if (now.isVerifying()) {
            side.mayHaveVerified = true;
        } else if (side.mayHaveVerified && !side.verifying) {
            side.mayHaveVerified = false;
            if (!now.isStandAlone()) {
                side.adminReplica(volume, call, "--", "--verify-alg=", "net-options");
            }
        }
        boolean uninvited = side.link.isUninvited(volume, now);
        if (uninvited) {
            side.hangUp(volume, now, call);
        }
        boolean armed = side.hold.follow(volume, now, call);
        // This must run after hold.follow(), which copies the kernel's write hold setting to the resource file.
        // Otherwise drbdadm could apply an outdated setting from that file.
        boolean moved = !uninvited && followAddresses(volume, now, call);
        boolean verifies = side.protection.follow(volume, now, call);
        boolean repairs = !verifies
                && hasDifferences(now)
                && now.isPrimary()
                && side.files().isVersion9();
        if (repairs) {
            copyDifferences(volume, call);
        }
        return armed || moved || verifies || uninvited || repairs;
    }

    /** Whether a finished verification has marked blocks as out of sync. */
    private boolean hasDifferences(DrbdStatus now) {
        return !side.verifying && now.isEqual() && !now.isVerifying() && now.outOfSync() > 0;
    }

    /**
     * Makes DRBD 9 copy the blocks that a verification has marked. Reconnecting does that on DRBD 8.4, but would only
     * clear the marks on DRBD 9.
     */
    private void copyDifferences(Volume volume, Call call) {
        try {
            side.adminReplica(volume, call, "invalidate-remote", "--reset-bitmap=no");
        } catch (HostException e) {
            LOG.warn("Cannot copy the blocks of {} that differ: {}", DrbdVolume.resource(volume), e.getMessage());
        }
    }

    /**
     * Applies changed mirror addresses. An error is only logged, because a replica that looks failed would block a
     * failover. The next probe tries again.
     */
    private boolean followAddresses(Volume volume, DrbdStatus now, Call call) {
        try {
            return side.link.followAddresses(volume, now, call);
        } catch (HostException e) {
            LOG.warn("Cannot update the addresses of {}: {}", DrbdVolume.resource(volume), e.getMessage());
            return true;
        }
    }

    /**
     * Records a detached disk. A failed disk may be unable to mark itself outdated, and would look current after a
     * reboot.
     */
    private void noteDisk(DrbdStatus now, Call call) throws HostException {
        MirrorRecord record = side.file.need();
        if (now.isEqual()) {
            side.detached.clear();
            side.discardable.clear();
            side.distrusted.clear();
        } else if (now.isPrimary() && now.peerHasEveryWrite()) {
            side.detached.set();
        } else if (side.dependsOnMetadata(record) && side.detachedWhileFrozen(record.volume(), now, call)) {
            // The disk outlived the link, so it has missed no write and may be attached again.
            side.discardable.set();
        } else if (now.isDetached() && record.role() == Role.SECONDARY && record.sync() == Sync.REPLICATING) {
            side.file.save(record.in(Sync.OUTDATED, RecordStamps.now()));
        } else if (now.isInconsistent() && !now.isPrimary()) {
            // Our marker is no longer needed, because DRBD's own metadata now marks the disk as unusable.
            side.detached.clear();
        }
    }

    /**
     * Why the disk of an idle replica cannot be served. Skips the disk's identity check in state SOLO, because that
     * error would hide the replica's diverged writes.
     */
    private Optional<String> unusable(MirrorRecord record, Optional<DrbdStatus> now, Call call) {
        if (now.filter(status -> status.isPrimary() || status.isDetached()).isPresent()) {
            return Optional.empty();
        }
        if (side.detached.isSet()) {
            return Optional.of(DrbdPrimary.missedWrites(side));
        }
        try {
            if (now.isEmpty() && record.sync() != Sync.SOLO) {
                side.disk.requireSame(record.volume(), call);
            }
            return Optional.empty();
        } catch (HostException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private void record(MirrorRecord record, MirrorState is, Call call) throws HostException {
        if (is.sync() == Sync.REPLICATING || (is.role() == Role.SECONDARY && is.sync() == Sync.CLEAN)) {
            side.file.alive(RecordStamps.now());
        }
        boolean holdsVolume = is.sync() == Sync.REPLICATING || (is.role() == Role.PRIMARY && is.sync() != Sync.FAILED);
        if (holdsVolume && !side.detached.isSet()) {
            try {
                side.disk.learn(record.volume(), call);
            } catch (HostException e) {
                // Only warn, because the state must still be recorded below. The next probe tries again.
                LOG.warn("Cannot record the disk identity of {}/{}: {}", is.group(), is.volume(), e.getMessage());
            }
        }
        boolean ended = record.role() == Role.PRIMARY && is.role() != Role.PRIMARY;
        boolean acknowledgesNothing =
                is.sync() == Sync.BLOCKED || (is.role() == Role.PRIMARY && side.discardable.isSet());
        if (ended || acknowledgesNothing || is.sync() == Sync.FAILED || is.sync() == record.sync()) {
            return;
        }
        boolean stillBehind = (is.sync() == Sync.SYNCING && record.sync() == Sync.SOLO)
                || (is.sync() == Sync.INCONSISTENT
                        && List.of(Sync.LOST, Sync.OUTDATED).contains(record.sync()));
        side.file.save(
                is.sync() == Sync.LOST
                        ? record.was(is.role(), Sync.LOST, side.file.lastAlive(record), record.boot())
                        : record.as(is.role(), is.sync(), stillBehind ? record.since() : RecordStamps.now()));
    }

    private MirrorState described(MirrorState is, Optional<DrbdStatus> now, Call call) throws HostException {
        MirrorRecord record = side.file.need();
        boolean peerComplete = is.sync() == Sync.FAILED
                && (side.detached.isSet() || (record.role() == Role.IDLE && record.sync() == Sync.CLEAN));
        MirrorState state = is.withCopies(new OtherCopies(peerComplete, false, List.of()));
        if (side.backing(record.volume()).isEmpty()) {
            return state;
        }
        if (state.sync() == Sync.INCONSISTENT && !record.claim().isNone()) {
            DrbdOlderCopy older = side.older(record.volume());
            boolean exists = older.exists(call);
            state = state.explainedToo(older.space().describeOlderCopy(exists))
                    .withCopies(new OtherCopies(false, exists, List.of()));
        }
        state = side.tunnel.fault().map(Reason::text).map(state::explainedToo).orElse(state);
        boolean differs =
                now.filter(this::hasDifferences).isPresent() && !side.files().isVersion9();
        return side.hold.describe(side.protection.describe(record, state), now, differs);
    }
}
