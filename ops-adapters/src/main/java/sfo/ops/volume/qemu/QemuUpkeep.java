package sfo.ops.volume.qemu;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Backing;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.guard.BackingFindings;
import sfo.ops.volume.qemu.commands.BackingProtection;
import sfo.ops.volume.qemu.commands.OlderCopy;
import sfo.ops.volume.qemu.commands.QemuHost;
import sfo.ops.volume.qemu.commands.Records;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.DaemonKeys;
import sfo.ops.volume.qemu.daemon.ErrorHold;
import sfo.ops.volume.qemu.daemon.FailedRequests;
import sfo.ops.volume.qemu.daemon.FrontEndNeeds;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.facts.WriteHold;
import sfo.ops.volume.qemu.rules.SecondaryRules;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/**
 * What the agent does for one volume without being asked, and the problems that it finds.
 *
 * @param told whether the core daemon has sent an event since the last examination
 */
record QemuUpkeep(
        FrontEndNeeds needs,
        AtomicBoolean told,
        WriteHold hold,
        VolumeLock lock,
        RecordFile file,
        CoreDaemon core,
        DaemonKeys keys,
        StorageDaemon fuse,
        ErrorHold errorHold,
        FailedRequests failedRequests,
        QemuDisk local,
        QemuObserver observer,
        Records records,
        BackingProtection protection,
        Function<Volume, OlderCopy> older,
        QemuHost host,
        QemuInspection inspection,
        QemuOperations operations,
        Runnable changed,
        AtomicReference<@Nullable Failure> renewalFailure) {
    private static final Logger LOG = LoggerFactory.getLogger(QemuUpkeep.class);
    static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final Duration RETRY = Duration.ofSeconds(30);
    private static final Duration NOTICE = Duration.ofDays(30);

    record Failure(long nanos, String why) {}

    /** Does nothing while an operation holds the lock, because that updates the record itself. */
    void probe() {
        try {
            lock.tryRun(100, () -> {
                look();
                observer.detail("");
                records.updateErrorHold();
                endRepeatedRead();
                local.recordPendingErrors(Call.within(LIMIT));
                core.sealUnrestrictedExport(Call.within(QemuObserver.TICK));
                renewKeys();
                watchOlderCopy();
                protectBacking();
            });
        } catch (HostException | RuntimeException e) {
            observer.detail(String.valueOf(e.getMessage()));
            LOG.debug("Cannot inspect {}: {}", file, e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void look() throws HostException {
        if (told.get() || !observer.seemsHealthy()) {
            told.set(false);
            try {
                inspection.examine(Call.within(PROBE_TIMEOUT));
            } catch (HostException | RuntimeException e) {
                told.set(true);
                throw e;
            }
        }
    }

    /** Fails the read of a bad sector, which the FUSE daemon would otherwise repeat forever while serving nothing else. */
    private void endRepeatedRead() throws HostException {
        // Do nothing while writes are held, because failNextRead rearranges QEMU's nodes and would wait for those
        // writes.
        if (failedRequests.takeDroppedRead()
                && !observer.waitsForReplica()
                && fuse.running()
                && !fuse.answers(Call.within(Duration.ofMillis(200)))
                && !errorHold.onUnansweredError()) {
            core.failNextRead(Call.within(Duration.ofSeconds(2)));
        }
    }

    private void watchOlderCopy() throws HostException {
        Optional<Volume> volume =
                file.record().filter(now -> now.sync() == Sync.INCONSISTENT).map(MirrorRecord::volume);
        if (volume.isPresent() && older.apply(volume.get()).isShortOfSpace()) {
            Path full = local.keptFolder(volume.get());
            LOG.warn("Giving up the older state of {}: {} is nearly full", file, full);
            host.execute(SecondaryRules.dropOlderCopy(observer.facts()), Call.within(LIMIT));
        }
    }

    /** Starts any missing protection of the backing. Also reports changes to it that bypassed the mirror. */
    private void protectBacking() throws HostException {
        Optional<Volume> volume = file.record().map(MirrorRecord::volume);
        if (volume.isPresent()) {
            Backing backing = local.backing(volume.get());
            if (protection.needsRefresh(backing) && local.guard(volume.get()).isOpenByDaemon()) {
                protection.refresh(backing, Call.within(LIMIT));
            }
            if (protection.announceChange(backing)) {
                changed.run();
            }
        }
    }

    /**
     * Loads renewed certificates into the daemons of volumes with the policy BLOCK. Those daemons reconnect by themselves,
     * with the certificates that they last loaded. Other volumes need nothing: their agents create each link again.
     */
    private void renewKeys() throws HostException {
        MirrorRecord record = file.record().orElse(null);
        if (record == null || !hasOutdatedKeys(record)) {
            renewalFailure.set(null);
            return;
        }
        Failure last = renewalFailure.get();
        if (last != null && System.nanoTime() - last.nanos() < RETRY.toNanos()) {
            return;
        }
        try {
            if (renew(record, Call.within(LIMIT))) {
                LOG.info("The mirror of {} now uses the renewed certificate", file);
            }
        } catch (HostException e) {
            String why = String.valueOf(e.getMessage());
            if (last == null || !last.why().equals(why)) {
                LOG.warn("The mirror of {} still uses the previous certificate: {}", file, why);
            }
            renewalFailure.set(new Failure(System.nanoTime(), why));
        }
    }

    private boolean hasOutdatedKeys(MirrorRecord record) throws HostException {
        boolean linked =
                record.sync() == Sync.REPLICATING || record.sync() == Sync.BLOCKED || record.sync() == Sync.LOST;
        return record.volume().onLinkLoss() == Volume.LinkLoss.BLOCK
                && linked
                && core.running()
                && !keys.holdsCurrent(endpoint(record));
    }

    private static String endpoint(MirrorRecord record) {
        return record.role() == Role.PRIMARY ? DaemonKeys.CLIENT : DaemonKeys.SERVER;
    }

    /**
     * Loads the renewed certificate. A primary can change its connection only while the link is up. A replica can
     * change its certificate only by closing its server, so it waits until the link is down anyway.
     *
     * @return false if the renewal must wait
     */
    private boolean renew(MirrorRecord record, Call call) throws HostException {
        if (record.role() == Role.PRIMARY) {
            inspection.examine(call);
            boolean renewed = file.need().sync() == Sync.REPLICATING
                    && observer.connected()
                    && record.target().isPresent()
                    && core.reconnectRemote(record.target().get(), call);
            if (renewed) {
                // Examine the volume again, because that sets the timeout on the new socket.
                inspection.examine(call);
            }
            return renewed;
        }
        if (record.sync() != Sync.LOST
                || observer.connected()
                || !SecondaryRules.mayWait(observer.facts(), record.volume(), record.claim())) {
            return false;
        }
        operations.openTarget(record.volume(), record.claim(), false, call);
        return true;
    }

    /** Warns if the daemon could not be given the renewed certificate, and its current certificate expires soon. */
    private Optional<Reason> keyFinding(String appliance) throws HostException {
        Failure failure = renewalFailure.get();
        if (failure == null) {
            return Optional.empty();
        }
        Instant expiry = keys.heldExpiry(endpoint(file.need()));
        return Instant.now().plus(NOTICE).isBefore(expiry)
                ? Optional.empty()
                : Optional.of(ReasonCode.CERTIFICATE_EXPIRING.warns(
                        "the mirror of " + file + " on " + appliance
                                + " still uses a certificate that is valid until " + expiry
                                + ", and cannot reconnect after that: " + failure.why(),
                        "run: sfo volume resync " + file));
    }

    /** Needs no lock. */
    List<Reason> findings(Volume volume, Call call) throws HostException {
        String appliance = local.appliance();
        List<Reason> reasons = new ArrayList<>();
        needs.fuseLack(true)
                .filter(lack -> volume.hasPool())
                .map(lack -> ReasonCode.ADAPTER_LACKS.blocks(appliance + " lacks " + lack.what(), lack.mend()))
                .ifPresent(reasons::add);
        keyFinding(appliance).ifPresent(reasons::add);
        local.reservation(volume).finding(appliance, call).ifPresent(reasons::add);
        Optional<MirrorRecord> record = file.record();
        if (record.isPresent()) {
            Backing backing = local.backing(volume);
            reasons.addAll(protection.findings(record.get(), appliance, backing));
            if (record.get().role() == Role.PRIMARY
                    && core.running()
                    && !local.guard(volume).isOpenByDaemon()) {
                reasons.add(BackingFindings.replaced(record.get(), appliance, backing.path()));
            }
        }
        return reasons;
    }

    /** Sets what the probes hold back after a fault: writes without the replica, and the disk's errors. */
    void holdAfterLinkLoss(boolean wanted) throws HostException {
        hold.set(wanted);
        errorHold.want(wanted);
        records.updateErrorHold();
    }

    Stream<Long> daemons() {
        return Stream.of(core, fuse).flatMap(daemon -> daemon.pid().stream().boxed());
    }

    /** Disconnects from the daemons, which keep running. */
    void release() {
        host.release();
        core.disconnect();
        fuse.disconnect();
    }
}
