package sfo.ops.volume.drbd;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.drbd.commands.DrbdFailureHandler;
import sfo.ops.volume.drbd.commands.DrbdHold;
import sfo.ops.volume.drbd.commands.DrbdHost;
import sfo.ops.volume.drbd.commands.DrbdLink;
import sfo.ops.volume.drbd.commands.DrbdProtection;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.DrbdObserver;
import sfo.ops.volume.drbd.facts.DrbdResource;
import sfo.ops.volume.drbd.facts.HoldMemory;
import sfo.ops.volume.drbd.facts.Invitation;
import sfo.ops.volume.drbd.facts.OlderCopyFiles;
import sfo.ops.volume.drbd.facts.VerifyMemory;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DiskRetry;
import sfo.ops.volume.drbd.rules.DrbdFacts;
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
import sfo.ops.volume.state.Unrecorded;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;

/** Follows the state of one volume. Call with the volume locked. */
final class DrbdInspection {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdInspection.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration REATTACH_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration OFFER = Duration.ofMillis(500);

    /** A state that has just been announced. The agent reads it at once, which then costs no process. */
    private record Offer(MirrorState state, long at, long calls) {}

    private final Drbdadm drbdadm;
    private final DrbdFiles files;
    private final RecordFile file;
    private final DrbdResource kernel;
    private final DrbdDisk local;
    private final DrbdObserver observer;
    private final Invitation invitation;
    private final HoldMemory holds;
    private final VerifyMemory verifications;
    private final OlderCopyFiles older;
    private final DrbdLink link;
    private final DrbdHold hold;
    private final DrbdProtection protection;
    private final DrbdHost host;
    private final DrbdReport report;

    /** The record at the time of the last kernel query. */
    private Optional<MirrorRecord> looked = Optional.empty();

    /** The summary of the state that was last reported; empty after an inspection has failed. */
    private List<?> announced = List.of(Sync.NEW);

    private Optional<Offer> offer = Optional.empty();

    DrbdInspection(
            Drbdadm drbdadm,
            DrbdFiles files,
            RecordFile file,
            DrbdResource kernel,
            DrbdDisk local,
            DrbdObserver observer,
            Invitation invitation,
            HoldMemory holds,
            VerifyMemory verifications,
            OlderCopyFiles older,
            DrbdLink link,
            DrbdHold hold,
            DrbdProtection protection,
            DrbdHost host,
            DrbdReport report) {
        this.drbdadm = drbdadm;
        this.files = files;
        this.file = file;
        this.kernel = kernel;
        this.local = local;
        this.observer = observer;
        this.invitation = invitation;
        this.holds = holds;
        this.verifications = verifications;
        this.older = older;
        this.link = link;
        this.hold = hold;
        this.protection = protection;
        this.host = host;
        this.report = report;
    }

    /** @param unseen whether the kernel has sent an event about this record's resource that was not inspected yet */
    MirrorState state(Volume volume, Predicate<MirrorRecord> unseen, Call call) throws HostException {
        Optional<MirrorRecord> record = file.record();
        if (record.isEmpty()) {
            return Unrecorded.state(file.group, volume);
        }
        try {
            protection.claimIfDown(record.get().volume(), call);
            Optional<MirrorState> state = offer.filter(it -> it.calls() == drbdadm.calls()
                            && System.nanoTime() - it.at() < OFFER.toNanos()
                            && looked.equals(record)
                            && !unseen.test(record.get()))
                    .map(Offer::state);
            offer = Optional.empty();
            return SplitBrainCopy.listed(state.isPresent() ? state.get() : examine(call), file.folder());
        } catch (HostException e) {
            onFailure();
            MirrorRecord is = record.get();
            // Keep reporting diverged writes, because the agent asks for no consent to overwrite a failed replica.
            boolean diverged = is.role() != Role.PRIMARY && is.sync() == Sync.SOLO;
            return new MirrorState(
                    file.group,
                    volume.name(),
                    is.role(),
                    is.claim(),
                    diverged ? Sync.SOLO : Sync.FAILED,
                    Optional.of(is.since()),
                    0,
                    "",
                    String.valueOf(e.getMessage()));
        }
    }

    /**
     * Records changes since the last inspection, such as the time at which a link was lost.
     *
     * @param told whether the kernel's state may have changed
     * @return whether the agent should read the state
     */
    boolean inspect(Predicate<MirrorRecord> told) {
        try {
            Optional<MirrorRecord> record = file.record();
            if (record.isEmpty()) {
                return false;
            }
            retryDisk(record.get().volume());
            if (!told.test(record.get())
                    && record.equals(looked)
                    && !isOverdue(record.get().volume())) {
                if (DrbdFacts.isFollowing(record.get())) {
                    file.alive(RecordStamps.now());
                }
                return false;
            }
            MirrorState is = examine(Call.within(TIMEOUT));
            looked = file.record();
            boolean changed = announce(List.of(is.role(), is.sync(), is.link(), is.hold(), is.copies(), is.detail()));
            if (changed) {
                offer = Optional.of(new Offer(is, System.nanoTime(), drbdadm.calls()));
            }
            return changed;
        } catch (HostException | RuntimeException e) {
            boolean isNew = onFailure();
            if (isNew) {
                LOG.warn(
                        "Cannot inspect {}/{}; trying again every second: {}", file.group, file.volume, e.getMessage());
            }
            return isNew;
        }
    }

    /** Stores the summary, and returns whether it differs from the previous summary. */
    private boolean announce(List<?> summary) {
        boolean changed = !summary.equals(announced);
        announced = summary;
        return changed;
    }

    /** Returns whether the failure is new. */
    private boolean onFailure() {
        repeat();
        return announce(List.of());
    }

    /** Makes the next tick inspect again, although the kernel sends no event. */
    void repeat() {
        looked = Optional.empty();
    }

    void withdrawOffer() {
        offer = Optional.empty();
    }

    /**
     * The kernel reports the result as an event. A former primary's disk is tried when a primary asks for it, so its
     * attempt must not be used up here.
     */
    private void retryDisk(Volume volume) throws HostException {
        if (kernel.isRetryDue()
                && kernel.reported()
                        .filter(now -> now.isDetached() && !now.isPrimary())
                        .isPresent()
                && DiskRetry.isReplica(
                        file.need(), marker -> file.marker(marker).isSet())) {
            try {
                host.apply(volume, new DiskRetry(), Call.within(REATTACH_TIMEOUT));
            } catch (HostException e) {
                LOG.info("The disk of {}/{} is still unusable: {}", file.group, volume.name(), e.getMessage());
            } finally {
                kernel.onRetried();
            }
        }
    }

    /** Whether an inspection is due because of a change for which the kernel sends no event. */
    private boolean isOverdue(Volume volume) {
        return local.backing(volume).isPresent()
                && (older.isShortOfSpace()
                        || kernel.reported()
                                .map(now -> invitation.isUninvited(volume, now) || protection.isDue(now))
                                .orElseGet(() -> announced.contains(Sync.FAILED) && kernel.isRetryDue()));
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
        return report.state(facts, is, call);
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
        try {
            return host.apply(facts, rule, call);
        } catch (HostException e) {
            LOG.warn("Cannot {} of {}: {}", action, Drbdadm.resource(facts.volume()), e.getMessage());
            return facts;
        }
    }

    /** Updates the time of the last contact and the disk's identity. */
    private void note(DrbdFacts facts, DrbdStates.State is, Call call) throws HostException {
        Volume volume = facts.volume();
        if (is.sync() == Sync.REPLICATING || (is.role() == Role.SECONDARY && is.sync() == Sync.CLEAN)) {
            file.alive(RecordStamps.now());
        }
        boolean holdsVolume = is.sync() == Sync.REPLICATING || (is.role() == Role.PRIMARY && is.sync() != Sync.FAILED);
        if (holdsVolume && !facts.has(Marker.DETACHED)) {
            try {
                local.learn(volume, call);
            } catch (HostException e) {
                // Only warn, because the state must still be reported. The next probe tries again.
                LOG.warn("Cannot record the disk identity of {}/{}: {}", file.group, volume.name(), e.getMessage());
            }
        }
    }

    /** Checks both the configuration and the kernel, which differ until {@code drbdadm adjust} is run. */
    List<Reason> findings(Volume volume, Call call) {
        return report.findings(volume, this::repeat, call);
    }
}
