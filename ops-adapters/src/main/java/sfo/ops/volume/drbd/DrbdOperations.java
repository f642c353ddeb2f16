package sfo.ops.volume.drbd;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Poll;
import sfo.ops.volume.Mirror.OtherSide;
import sfo.ops.volume.PrimaryRole;
import sfo.ops.volume.drbd.commands.DrbdFailureHandler;
import sfo.ops.volume.drbd.commands.DrbdHost;
import sfo.ops.volume.drbd.commands.DrbdHost.Peer;
import sfo.ops.volume.drbd.commands.DrbdLink;
import sfo.ops.volume.drbd.commands.DrbdOlderCopy;
import sfo.ops.volume.drbd.commands.DrbdProtection;
import sfo.ops.volume.drbd.commands.DrbdTunnel;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.DrbdFindings;
import sfo.ops.volume.drbd.facts.DrbdObserver;
import sfo.ops.volume.drbd.facts.Invitation;
import sfo.ops.volume.drbd.facts.VerifyMemory;
import sfo.ops.volume.drbd.kernel.Attempt;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdSettings;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.Demotion;
import sfo.ops.volume.drbd.rules.DiskRetry;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.drbd.rules.DrbdStates;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Gating;
import sfo.ops.volume.drbd.rules.Linking;
import sfo.ops.volume.drbd.rules.Observation;
import sfo.ops.volume.drbd.rules.Opening;
import sfo.ops.volume.drbd.rules.PrimaryRules;
import sfo.ops.volume.drbd.rules.Promotion;
import sfo.ops.volume.drbd.rules.Protection;
import sfo.ops.volume.drbd.rules.Rule;
import sfo.ops.volume.drbd.rules.Upkeep;
import sfo.ops.volume.engine.EngineMirror;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.guard.BackingFindings;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.ops.volume.state.StateFiles;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.OtherCopies;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/**
 * Gathers the facts of one volume and has a rule run, at the agent's request or to follow the kernel's state. Call with the
 * volume locked.
 */
record DrbdOperations(
        Drbdadm drbdadm,
        DrbdFiles files,
        VolumeLock lock,
        RecordFile file,
        DrbdDisk local,
        DrbdObserver observer,
        Invitation invitation,
        VerifyMemory verifications,
        DrbdOlderCopy older,
        DrbdLink link,
        DrbdTunnel tunnel,
        DrbdProtection protection,
        DrbdHost host)
        implements EngineMirror.Promoter {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdOperations.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Override
    public Facts inspect(Volume volume, Call call) throws HostException {
        Optional<MirrorRecord> record = file.record();
        if (record.isEmpty()) {
            return Facts.NOTHING;
        }
        boolean serving = drbdadm.is(volume, DrbdStatus::isPrimary, call);
        return record.get().role() == Role.PRIMARY
                ? EngineMirror.Promoter.primary(record.get().claim(), serving)
                : Facts.of("role", "replica");
    }

    @Override
    public void expect() {
        invitation.onTakeover();
    }

    @Override
    public void apply(PrimaryVolume resource, Call call) throws HostException {
        Claims.refuseStale(file.need(), resource.claim());
        host.apply(resource.volume(), new Promotion(resource.claim(), resource.lossAccepted()), call);
    }

    @Override
    public void revert(Volume volume, Facts before, Call call) throws HostException {
        if (file.record().filter(record -> record.role() == Role.PRIMARY).isEmpty()) {
            return;
        }
        boolean served = before.get("served").equals("yes");
        boolean stays = before.get("role").equals("primary") && !served;
        if (stays) {
            host.applyKnown(volume, PrimaryRules.restoreClaim(Json.read(before.get("claim"), Claim.class)), call);
        }
        if (!stays || !before.get("serving").equals("yes")) {
            host.apply(volume, new Demotion(stays, served), call);
        }
    }

    void shutDown(Volume volume, Call call) throws HostException {
        if (drbdadm.is(volume, DrbdStatus::isPrimary, call)) {
            examine(call);
            host.apply(volume, PrimaryRules::shutDown, call);
        }
    }

    /** Takes the lock itself. Returns whether the caller should wait for the hung disk. */
    boolean cutOff(Volume volume, boolean hung, Call call) throws HostException {
        return lock.get(() -> {
            if (!drbdadm.is(volume, DrbdStatus::isPrimary, call)) {
                return false;
            }
            DrbdFacts facts = observer.facts(volume, Optional.empty(), call);
            Rule rule = PrimaryRules.cutOff(hung);
            host.apply(facts, rule, call);
            return hung && !rule.decide(facts).hasCommands();
        });
    }

    Target openTarget(Volume volume, Claim claim, boolean equal, String address, Call call) throws HostException {
        // Offer no key during a handover, which keeps the existing connection and its keys.
        Optional<String> key =
                volume.hasTunnel() && !equal ? Optional.of(tunnel.publicKey(volume, call)) : Optional.empty();
        if (volume.managedDrbd().isPresent()) {
            file.need().refuseFormerDisk(files.self(), volume);
        }
        DrbdFacts facts = observer.facts(volume, Optional.of(claim), call);
        if (!facts.is(DrbdStatus::isPrimary)) {
            Claims.refuseStale(facts.record(), claim);
        }
        var primary = new Peer(claim.appliance(), Optional.of(claim), Optional.empty(), OtherSide.EQUAL);
        String session =
                host.apply(facts, new Opening(claim), primary, call).record().session();
        invitation.onInvited(claim);
        String export = String.join("/", file.group, volume.name(), claim.tag(), session);
        return new Target(volume.name(), address, volume.port(), export, key, local.nodeId(volume));
    }

    void targetBegins(Volume volume, Claim claim, Target target, Call call) throws HostException {
        var primary = new Peer(claim.appliance(), Optional.empty(), Optional.of(target), OtherSide.EQUAL);
        host.apply(volume, linking(volume, claim, target, false)::accept, primary, call);
    }

    void connect(Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException {
        Claims.refuseStale(file.need(), claim);
        String member = volume.managedDrbd().isPresent() ? files.memberAt(volume, target.host()) : "";
        var replica = new Peer(member, Optional.empty(), Optional.of(target), other);
        host.apply(volume, linking(volume, claim, target, equal), replica, call);
    }

    private Linking linking(Volume volume, Claim claim, Target target, boolean equal) throws HostException {
        boolean sameNodeId =
                !equal && target.nodeId().isPresent() && target.nodeId().equals(local.nodeId(volume));
        return new Linking(claim, target, equal, sameNodeId);
    }

    /** Takes the lock itself, and releases it while the writes wait for the replica vote. */
    void disconnect(Volume volume, Call call) throws HostException {
        if (lock.get(() -> file.record().isPresent()
                && host.apply(volume, PrimaryRules.disconnect(link.holdsWrites()), call)
                        .is(DrbdStatus::isPrimary))) {
            String doing = "waiting for the vote on the replica of volume " + volume.name();
            Poll.every(Duration.ofMillis(100)).until(call, doing, () -> lock.get(() -> forgetLink(volume, call)));
        }
    }

    /** Returns false while writes are held. */
    private boolean forgetLink(Volume volume, Call call) throws HostException {
        DrbdFacts facts = host.apply(volume, PrimaryRules.forgetLink(link.holdsWrites()), call);
        if (link.holdsWrites() && facts.is(DrbdStatus::frozen)) {
            return false;
        }
        examine(call);
        return true;
    }

    void endLink(String session, Optional<PrimaryRole.WhilePaused> first, Call call) throws HostException {
        Volume volume = file.need().volume();
        DrbdFacts facts = observer.facts(volume, Optional.empty(), call);
        if (!PrimaryRules.isWorking(facts, session)) {
            return;
        }
        host.apply(facts, PrimaryRules.PREPARE_TO_END, call);
        if (first.isEmpty()) {
            host.applyKnown(volume, PrimaryRules.END_LINK, call);
            return;
        }
        link.whilePaused(volume, call, () -> {
            first.get().run();
            host.applyKnown(volume, PrimaryRules.END_LINK, call);
        });
    }

    /** Takes the lock itself. */
    void seal() throws HostException {
        lock.run(() -> {
            Optional<Volume> volume = local.recorded().filter(files::isManaged);
            if (volume.isPresent() && protection.wasUp()) {
                host.applyCurrent(volume.get(), Protection.SEAL, Call.within(TIMEOUT));
            }
        });
    }

    void claimIfDown(Volume volume, Call call) {
        if (files.isManaged(volume) && drbdadm.reported().isEmpty()) {
            Attempt.run("lock the disk of " + file.name(), () -> host.applyCurrent(volume, Protection.GUARD, call));
        }
    }

    /**
     * The kernel reports the result as an event. A former primary's disk is tried when a primary asks for it, so its
     * attempt must not be used up here.
     */
    void retryDisk(Volume volume) throws HostException {
        if (drbdadm.isRetryDue()
                && drbdadm.was(DrbdStatus::isDetached)
                && DiskRetry.isFailedReplica(observer.known(volume))) {
            try {
                host.apply(volume, new DiskRetry(), Call.within(TIMEOUT));
            } catch (HostException e) {
                LOG.info("The disk of {} is still unusable: {}", file.name(), e.getMessage());
            } finally {
                drbdadm.onRetried();
            }
        }
    }

    /** Whether an inspection is due because of a change for which the kernel sends no event. */
    boolean isOverdue(Volume volume, boolean failed) {
        return files.isManaged(volume)
                && (older.isShortOfSpace()
                        || drbdadm.reported()
                                .map(now -> invitation.isUninvited(volume, now)
                                        || protection.rule().isDue(now))
                                .orElseGet(() -> failed && drbdadm.isRetryDue()));
    }

    /** Reads the kernel's state, and runs the rules that follow it. */
    MirrorState examine(Call call) throws HostException {
        Volume volume = file.need().volume();
        boolean managed = files.isManaged(volume);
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
        link.readFencing(before.volume(), now, call);
        Protection guard = protection.rule();
        host.apply(before, guard, call);
        protection.enter(guard.next(now));
        Upkeep upkeep = link.upkeep(algorithmLeft, !guard.sealed() && !now.isVerifying() && guard.isDue(now));
        boolean changes = upkeep.decide(before).hasCommands();
        if (now.frozen()) {
            link.onFrozen(Optional.of(before.record().session()));
        }
        DrbdFacts facts = host.apply(before, upkeep, call);
        if (!now.frozen()) {
            link.onFrozen(Optional.empty());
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
        String what = action + " of " + Drbdadm.resource(facts.volume());
        return Attempt.get(what, () -> host.apply(facts, rule, call)).orElse(facts);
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
            Attempt.run("record the disk identity of " + file.name(), () -> local.learn(volume, call));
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
        state = observer.isGated() ? state.withResync(Optional.of(verifications.screening)) : state;
        boolean differs = now.filter(verifications::hasDifferences).isPresent() && !files.isVersion9();
        return link.describe(protection.describe(record, state), now, differs, file.has(Marker.DETACHED));
    }

    /**
     * Checks both the configuration and the kernel, which differ until {@code drbdadm adjust} is run.
     *
     * @param onHoldChanged run if another program has changed the write hold
     */
    List<Reason> findings(Volume volume, Runnable onHoldChanged, Call call) {
        List<Reason> reasons = new ArrayList<>();
        try {
            Optional<Path> disk = local.backing(volume);
            if (disk.isPresent() && protection.isChanged()) {
                reasons.add(BackingFindings.changed(file.need(), files.self(), disk.get()));
            }
            tunnel.finding(volume).ifPresent(reasons::add);
            var settings = new DrbdFindings(file.group, volume);
            settings.handlerOff(StateFiles.read(DrbdFindings.HELPER).orElse("")).ifPresent(reasons::add);
            reasons.addAll(settings.of(drbdadm.configured(volume, call)));
            Optional<DrbdStatus> now = drbdadm.status(volume, call);
            if (now.isPresent()) {
                DrbdSettings running = drbdadm.running(volume, call);
                reasons.addAll(settings.of(running));
                if (!now.get().isDetached()) {
                    if (running.fences() != link.holdsWrites()) {
                        link.rereadFencing();
                        onHoldChanged.run();
                    }
                    settings.withoutHandler(running).ifPresent(reasons::add);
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
