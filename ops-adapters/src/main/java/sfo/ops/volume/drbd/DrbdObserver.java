package sfo.ops.volume.drbd;

import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.drbd.rules.DrbdStates;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Gating;
import sfo.ops.volume.drbd.rules.Marker;
import sfo.ops.volume.drbd.rules.Observation;
import sfo.ops.volume.state.Evidence;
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
        var host = new DrbdHost(side, volume, call);
        var handler = new DrbdFailureHandler(side, volume);
        String sockets = managed ? handler.sockets() : "";
        DrbdFacts facts = host.facts();
        if (managed && facts.status().isPresent()) {
            handler.follow(facts.status().get(), sockets);
            facts = adjust(facts, call) ? host.facts() : facts.withStored(side.file.need(), facts.markers());
        }
        facts = DrbdExecutor.run(host, new Observation(), facts);
        DrbdStates.State is = state(facts, call);
        follow(facts, is, call);
        return described(facts, is, call);
    }

    private DrbdStates.State state(DrbdFacts facts, Call call) {
        Volume volume = facts.volume();
        boolean managed = side.backing(volume).isPresent();
        // Skip the identity check in state SOLO, because its error would hide the replica's diverged writes.
        if (managed
                && facts.status().isEmpty()
                && facts.record().sync() != Sync.SOLO
                && facts.wroteAlone() == Evidence.UNKNOWN) {
            try {
                side.disk.requireSame(volume, call);
            } catch (HostException e) {
                return DrbdStates.unusable(facts.record(), String.valueOf(e.getMessage()));
            }
        }
        boolean expectsLink = !managed
                || (facts.is(DrbdStatus::isPrimary) && !facts.record().session().isEmpty());
        return DrbdStates.of(
                facts,
                facts.status()
                        .filter(_ -> expectsLink)
                        .map(now -> side.hasDiverged(volume, now, call))
                        .orElse(Evidence.NO));
    }

    /**
     * Applies the changes that the resource's current status calls for. Returns whether the kernel's state may have
     * changed as a result.
     */
    private boolean adjust(DrbdFacts facts, Call call) throws HostException {
        Volume volume = facts.volume();
        DrbdStatus now = facts.status().orElseThrow();
        side.interrupted |= !now.isEqual();
        if (DrbdVerification.marked(side, now) == 0) {
            side.screened = 0;
        }
        if (now.isVerifying()) {
            side.mayHaveVerified = true;
        } else if (side.mayHaveVerified && !side.verifying) {
            side.mayHaveVerified = false;
            if (!now.isStandAlone()) {
                side.adminReplica(volume, call, "--", "--verify-alg=", "net-options");
            }
        }
        boolean armed = side.hold.follow(volume, now, call);
        // This must run after hold.follow(), which copies the kernel's write hold setting to the resource file.
        // Otherwise drbdadm could apply an outdated setting from that file.
        boolean moved = !facts.has(Condition.UNINVITED) && followAddresses(volume, now, call);
        boolean verifies = side.protection.follow(volume, now, call);
        gate(facts, now.isEqual() && now.outOfSync() > side.screened, call);
        boolean repairs = !verifies
                && hasDifferences(now)
                && now.isPrimary()
                && side.files().isVersion9();
        if (repairs) {
            copyDifferences(volume, call);
        }
        return armed || moved || verifies || repairs;
    }

    /** An error is only logged, because a primary that looks failed would be handed over. The next probe tries again. */
    private void gate(DrbdFacts facts, boolean unscreened, Call call) {
        try {
            DrbdExecutor.run(new DrbdHost(side, facts.volume(), call), new Gating(unscreened), facts);
        } catch (HostException e) {
            LOG.warn(
                    "Cannot pause or resume the resyncs of {}: {}",
                    DrbdVolume.resource(facts.volume()),
                    e.getMessage());
        }
    }

    /** Whether a finished verification has marked blocks as out of sync, and they may be copied. */
    private boolean hasDifferences(DrbdStatus now) {
        long marked = DrbdVerification.marked(side, now);
        return marked > 0 && marked <= side.screened;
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

    /** Updates the time of the last contact, the disk's identity and the older copy. */
    private void follow(DrbdFacts facts, DrbdStates.State is, Call call) throws HostException {
        Volume volume = facts.volume();
        if (is.sync() == Sync.REPLICATING || (is.role() == Role.SECONDARY && is.sync() == Sync.CLEAN)) {
            side.file.alive(RecordStamps.now());
        }
        boolean holdsVolume = is.sync() == Sync.REPLICATING || (is.role() == Role.PRIMARY && is.sync() != Sync.FAILED);
        if (holdsVolume && !facts.has(Marker.DETACHED)) {
            try {
                side.disk.learn(volume, call);
            } catch (HostException e) {
                // Only warn, because the state must still be reported. The next probe tries again.
                LOG.warn(
                        "Cannot record the disk identity of {}/{}: {}", side.file.group, volume.name(), e.getMessage());
            }
        }
        if (side.backing(volume).isPresent() && facts.status().isPresent()) {
            side.older(volume).follow(facts.record(), facts.status().get(), call);
        }
    }

    private MirrorState described(DrbdFacts facts, DrbdStates.State is, Call call) throws HostException {
        MirrorRecord record = facts.record();
        Optional<DrbdStatus> now = facts.status();
        boolean peerComplete = is.sync() == Sync.FAILED && DrbdStates.isPeerComplete(facts);
        MirrorState state = record.state(is.role(), is.sync(), is.bytesBehind(), is.detail())
                .withResync(is.resync())
                .withCopies(new OtherCopies(peerComplete, false, List.of()));
        if (side.backing(record.volume()).isEmpty()) {
            return state;
        }
        if (state.sync() == Sync.INCONSISTENT && !record.claim().isNone()) {
            DrbdOlderCopy older = side.older(record.volume());
            boolean exists = now.isPresent() ? facts.has(Condition.OLDER_COPY) : older.exists(call);
            state = state.explainedToo(older.space().describeOlderCopy(exists))
                    .withCopies(new OtherCopies(false, exists, List.of()));
        }
        state = side.tunnel.fault().map(Reason::text).map(state::explainedToo).orElse(state);
        boolean differs =
                now.filter(this::hasDifferences).isPresent() && !side.files().isVersion9();
        return side.hold.describe(side.protection.describe(record, side.gate.describe(state)), now, differs);
    }
}
