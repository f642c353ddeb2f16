package sfo.ops.volume.qemu;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.DaemonKeys;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.rules.SecondaryRules;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/**
 * Loads renewed certificates into the daemons of volumes with the policy BLOCK. Those daemons reconnect by themselves,
 * with the certificates that they last loaded. Other volumes need nothing: their agents create each link again.
 */
record KeyRenewal(
        RecordFile file,
        CoreDaemon core,
        DaemonKeys keys,
        QemuObserver observer,
        QemuInspection inspection,
        QemuOperations operations,
        AtomicReference<@Nullable Failure> lastFailure) {
    private static final Logger LOG = LoggerFactory.getLogger(KeyRenewal.class);
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final Duration RETRY = Duration.ofSeconds(30);
    private static final Duration NOTICE = Duration.ofDays(30);

    record Failure(long nanos, String why) {}

    /** Call with the volume locked, after it was examined. */
    void apply() throws HostException {
        MirrorRecord record = file.record().orElse(null);
        if (record == null || !isOutdated(record)) {
            lastFailure.set(null);
            return;
        }
        Failure last = lastFailure.get();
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
            lastFailure.set(new Failure(System.nanoTime(), why));
        }
    }

    private boolean isOutdated(MirrorRecord record) throws HostException {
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
    Optional<Reason> finding(String appliance) throws HostException {
        Failure failure = lastFailure.get();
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
                        "run: sfo cdp resync " + file));
    }
}
