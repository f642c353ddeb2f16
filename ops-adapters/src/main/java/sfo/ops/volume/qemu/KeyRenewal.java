package sfo.ops.volume.qemu;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.qemu.daemon.DaemonKeys;
import sfo.ops.volume.qemu.rules.SecondaryRules;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/**
 * Loads renewed certificates into the daemons of volumes with the policy BLOCK. Those daemons reconnect by themselves,
 * with the certificates that they last loaded. Other volumes need nothing: their agents create each link again.
 */
final class KeyRenewal {
    private static final Logger LOG = LoggerFactory.getLogger(KeyRenewal.class);
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final Duration RETRY = Duration.ofSeconds(30);
    private static final Duration NOTICE = Duration.ofDays(30);

    private record Failure(long nanos, String why) {}

    private final QemuMirror mirror;
    private final Map<QemuVolume, Failure> failures = new ConcurrentHashMap<>();

    KeyRenewal(QemuMirror mirror) {
        this.mirror = mirror;
    }

    /** Call with the volume locked, after it was examined. */
    void apply(QemuVolume side) throws HostException {
        MirrorRecord record = side.record().orElse(null);
        if (record == null || !isOutdated(side, record)) {
            failures.remove(side);
            return;
        }
        Failure last = failures.get(side);
        if (last != null && System.nanoTime() - last.nanos() < RETRY.toNanos()) {
            return;
        }
        try {
            if (renew(side, record, Call.within(LIMIT))) {
                LOG.info("The mirror of {}/{} now uses the renewed certificate", side.group, side.name);
            }
        } catch (HostException e) {
            String why = String.valueOf(e.getMessage());
            if (last == null || !last.why().equals(why)) {
                LOG.warn("The mirror of {}/{} still uses the previous certificate: {}", side.group, side.name, why);
            }
            failures.put(side, new Failure(System.nanoTime(), why));
        }
    }

    private static boolean isOutdated(QemuVolume side, MirrorRecord record) throws HostException {
        boolean linked =
                record.sync() == Sync.REPLICATING || record.sync() == Sync.BLOCKED || record.sync() == Sync.LOST;
        if (record.volume().onLinkLoss() != Volume.LinkLoss.BLOCK || !linked || !side.coreDaemon.running()) {
            return false;
        }
        side.core.keys().assumeHeld(endpoint(record));
        return !side.core.keys().holdsCurrent(endpoint(record));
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
    private boolean renew(QemuVolume side, MirrorRecord record, Call call) throws HostException {
        if (record.role() == Role.PRIMARY) {
            side.examine(call);
            boolean renewed = side.needRecord().sync() == Sync.REPLICATING
                    && side.connected()
                    && record.target().isPresent()
                    && side.core.reconnectRemote(record.target().get(), call);
            if (renewed) {
                // Examine the volume again, because that sets the timeout on the new socket.
                side.examine(call);
            }
            return renewed;
        }
        if (record.sync() != Sync.LOST
                || side.connected()
                || !SecondaryRules.mayWait(side.facts(), record.volume(), record.claim())) {
            return false;
        }
        Secondary.open(mirror, side, record.volume(), record.claim(), false, call);
        return true;
    }

    /** Warns if the daemon could not be given the renewed certificate, and its current certificate expires soon. */
    Optional<Reason> finding(QemuVolume side, String appliance) throws HostException {
        Failure failure = failures.get(side);
        if (failure == null) {
            return Optional.empty();
        }
        Instant expiry = side.core.keys().heldExpiry(endpoint(side.needRecord()));
        String volume = side.group + "/" + side.name;
        return Instant.now().plus(NOTICE).isBefore(expiry)
                ? Optional.empty()
                : Optional.of(ReasonCode.CERTIFICATE_EXPIRING.warns(
                        "the mirror of " + volume + " on " + appliance
                                + " still uses a certificate that is valid until " + expiry
                                + ", and cannot reconnect after that: " + failure.why(),
                        "run: sfo cdp resync " + volume));
    }
}
