package sfo.ops.volume.drbd;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.drbd.commands.DrbdFailureHandler;
import sfo.ops.volume.drbd.commands.DrbdHold;
import sfo.ops.volume.drbd.commands.DrbdHost;
import sfo.ops.volume.drbd.commands.DrbdLink;
import sfo.ops.volume.drbd.commands.DrbdOlderCopy;
import sfo.ops.volume.drbd.commands.DrbdProtection;
import sfo.ops.volume.drbd.commands.DrbdTunnel;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.DrbdFindings;
import sfo.ops.volume.drbd.facts.DrbdObserver;
import sfo.ops.volume.drbd.facts.HoldMemory;
import sfo.ops.volume.drbd.facts.Invitation;
import sfo.ops.volume.drbd.facts.VerifyMemory;
import sfo.ops.volume.drbd.kernel.Attempt;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdSettings;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DiskRetry;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.drbd.rules.DrbdStates;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Gating;
import sfo.ops.volume.drbd.rules.Observation;
import sfo.ops.volume.drbd.rules.Rule;
import sfo.ops.volume.drbd.rules.Upkeep;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.OtherCopies;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/** Runs the rules that follow the kernel's state, and describes the result to the agent. Call with the volume locked. */
record DrbdUpkeep(
        Drbdadm drbdadm,
        DrbdFiles files,
        RecordFile file,
        DrbdDisk local,
        DrbdObserver observer,
        Invitation invitation,
        HoldMemory holds,
        VerifyMemory verifications,
        DrbdOlderCopy older,
        DrbdLink link,
        DrbdHold hold,
        DrbdTunnel tunnel,
        DrbdProtection protection,
        DrbdHost host,
        DrbdGate gate) {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdUpkeep.class);
    private static final Duration REATTACH_TIMEOUT = Duration.ofSeconds(30);

    void claimIfDown(Volume volume, Call call) {
        protection.claimIfDown(volume, call);
    }

    /**
     * The kernel reports the result as an event. A former primary's disk is tried when a primary asks for it, so its
     * attempt must not be used up here.
     */
    void retryDisk(Volume volume) throws HostException {
        if (drbdadm.isRetryDue()
                && drbdadm.was(now -> now.isDetached() && !now.isPrimary())
                && DiskRetry.isReplica(
                        file.need(), marker -> file.marker(marker).isSet())) {
            try {
                host.apply(volume, new DiskRetry(), Call.within(REATTACH_TIMEOUT));
            } catch (HostException e) {
                LOG.info("The disk of {}/{} is still unusable: {}", file.group, volume.name(), e.getMessage());
            } finally {
                drbdadm.onRetried();
            }
        }
    }

    /** Whether an inspection is due because of a change for which the kernel sends no event. */
    boolean isOverdue(Volume volume, boolean failed) {
        return local.backing(volume).isPresent()
                && (older.isShortOfSpace()
                        || drbdadm.reported()
                                .map(now -> invitation.isUninvited(volume, now) || protection.isDue(now))
                                .orElseGet(() -> failed && drbdadm.isRetryDue()));
    }

    /** Reads the kernel's state, and runs the rules that follow it. */
    MirrorState examine(Call call) throws HostException {
        Volume volume = file.need().volume();
        boolean managed = local.backing(volume).isPresent();
        var handler = new DrbdFailureHandler(files, file, volume);
        String sockets = managed ? handler.sockets() : "";
        DrbdFacts facts = observer.facts(volume, Optional.empty(), call);
        if (managed && facts.status().isPresent()) {
            handler.follow(facts.status().get(), sockets);
            facts = maintain(facts, facts.status().get(), call);
        }
        facts = host.apply(facts, new Observation(), call);
        DrbdStates.State is = observer.state(facts, call);
        note(facts, is, call);
        if (managed) {
            host.apply(facts, Upkeep.olderCopy(older.isShortOfSpace()), call);
        }
        return describe(facts, is, call);
    }

    /** Returns the facts after the upkeep. */
    private DrbdFacts maintain(DrbdFacts before, DrbdStatus now, Call call) throws HostException {
        boolean algorithmLeft = verifications.onStatus(now);
        hold.readSettings(before.volume(), now, call);
        var upkeep = new Upkeep(
                algorithmLeft,
                holds.frozenLink(),
                holds.isWanted() && !holds.isArmed(),
                link.haveAddressesChanged(),
                protection.follow(now));
        boolean changes = upkeep.decide(before).hasCommands();
        if (now.frozen()) {
            holds.onFrozen(Optional.of(before.record().session()));
        }
        DrbdFacts facts = host.apply(before, upkeep, call);
        if (!now.frozen()) {
            holds.onFrozen(Optional.empty());
        }
        facts = attempt(facts, new Gating(verifications.isUnscreened(now)), "pause or resume the resyncs", call);
        if (!upkeep.verificationDue() && verifications.hasDifferences(now)) {
            attempt(facts, Upkeep.copyDifferences(files.isVersion9()), "copy the differing blocks", call);
            changes = true;
        }
        return changes ? observer.facts(before.volume(), Optional.empty(), call) : facts;
    }

    /** An error is only logged, because a primary that looks failed would be handed over. The next probe tries again. */
    private DrbdFacts attempt(DrbdFacts facts, Rule rule, String action, Call call) {
        return Attempt.get(
                        action + " of " + Drbdadm.resource(facts.volume()),
                        () -> Optional.of(host.apply(facts, rule, call)))
                .orElse(facts);
    }

    /** Updates the time of the last contact and the disk's identity. */
    private void note(DrbdFacts facts, DrbdStates.State is, Call call) throws HostException {
        Volume volume = facts.volume();
        if (is.sync() == Sync.REPLICATING || (is.role() == Role.SECONDARY && is.sync() == Sync.CLEAN)) {
            file.alive(RecordStamps.now());
        }
        boolean holdsVolume = is.sync() == Sync.REPLICATING || (is.role() == Role.PRIMARY && is.sync() != Sync.FAILED);
        if (holdsVolume && !facts.has(Marker.DETACHED)) {
            // Only warn, because the state must still be reported. The next probe tries again.
            Attempt.run(
                    "record the disk identity of " + file.group + "/" + volume.name(), () -> local.learn(volume, call));
        }
    }

    private MirrorState describe(DrbdFacts facts, DrbdStates.State is, Call call) throws HostException {
        MirrorRecord record = facts.record();
        Optional<DrbdStatus> now = facts.status();
        boolean peerComplete = is.sync() == Sync.FAILED && DrbdStates.isPeerComplete(facts);
        MirrorState state = record.state(is.role(), is.sync(), is.bytesBehind(), is.detail())
                .withResync(is.resync())
                .withCopies(new OtherCopies(peerComplete, false, List.of()));
        if (local.backing(record.volume()).isEmpty()) {
            return state;
        }
        if (state.sync() == Sync.INCONSISTENT && !record.claim().isNone()) {
            boolean exists =
                    now.isPresent() ? facts.has(Condition.OLDER_COPY) : local.hasOlderCopy(record.volume(), call);
            state = older.describe(state, exists);
        }
        state = tunnel.fault().map(Reason::text).map(state::explainedToo).orElse(state);
        boolean differs = now.filter(verifications::hasDifferences).isPresent() && !files.isVersion9();
        return holds.describe(
                protection.describe(record, gate.describe(state)),
                now,
                differs,
                file.marker(Marker.DETACHED).isSet());
    }

    /**
     * Checks both the configuration and the kernel, which differ until {@code drbdadm adjust} is run.
     *
     * @param onHoldChanged run if another program has changed the write hold
     */
    List<Reason> findings(Volume volume, Runnable onHoldChanged, Call call) {
        List<Reason> reasons = new ArrayList<>();
        try {
            protection.finding(volume).ifPresent(reasons::add);
            tunnel.finding(volume).ifPresent(reasons::add);
            DrbdFindings.handlerOff(
                            file.group,
                            volume,
                            DrbdFiles.read(DrbdFindings.HELPER).orElse(""))
                    .ifPresent(reasons::add);
            reasons.addAll(DrbdFindings.of(file.group, volume, drbdadm.configured(volume, call)));
            Optional<DrbdStatus> now = drbdadm.status(volume, call);
            if (now.isPresent()) {
                DrbdSettings running = drbdadm.running(volume, call);
                reasons.addAll(DrbdFindings.of(file.group, volume, running));
                if (running.fences() != holds.isArmed() && !now.get().isDetached()) {
                    holds.reread();
                    onHoldChanged.run();
                }
                if (!now.get().isDetached()) {
                    DrbdFindings.withoutHandler(file.group, volume, running).ifPresent(reasons::add);
                }
                if (!now.get().quorum()) {
                    reasons.add(DrbdStates.noQuorum(Drbdadm.resource(volume)));
                }
            }
            if (now.filter(status -> status.isPrimary() || status.isInconsistent() || status.isDetached())
                    .isEmpty()) {
                local.requireSame(volume, call);
            }
        } catch (HostException e) {
            reasons.add(ReasonCode.MIRROR_UNFIT.blocks(
                    String.valueOf(e.getMessage()),
                    "Check the configuration: drbdadm dump " + Drbdadm.resource(volume)));
        }
        return reasons.stream().distinct().toList();
    }
}
