package sfo.ops.volume.drbd;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.guard.BackingFindings;
import sfo.ops.volume.guard.ChangeDetector;
import sfo.ops.volume.guard.Trust;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;

/**
 * Guards against writes to the disk while a managed resource is down, which DRBD cannot track. Once mirroring resumes,
 * the disk is verified online, unless it still matches the stamp (a fingerprint) taken at an orderly shutdown. The
 * primary then reconnects to copy any difference, as after a scrub. Call with the monitor of the {@link DrbdVolume}
 * held.
 */
final class DrbdProtection {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdProtection.class);
    private static final Duration RETRY = Duration.ofSeconds(10);

    private enum Phase {
        WAITING,
        VERIFYING,
        REPAIRING
    }

    private final DrbdVolume side;
    private final ChangeDetector changes;
    private Phase phase = Phase.WAITING;
    private boolean newMetadata;

    /** Whether the resource has been up since the disk was last inspected. */
    private boolean wasUp;

    private boolean sealed;
    private long retryAt = System.nanoTime();

    DrbdProtection(Exec exec, DrbdVolume side) {
        this.side = side;
        changes = new ChangeDetector(exec, side.file, side.folder());
    }

    /**
     * Locks the disk if the resource is down. After a boot, a replica's resource stays down until a primary asks it to
     * connect.
     */
    void claimIfDown(Volume volume, Call call) {
        try {
            if (side.backing(volume).isPresent()
                    && side.reported.isEmpty()
                    && side.status(volume, call).isEmpty()) {
                whileDown(volume, call);
            }
        } catch (HostException e) {
            LOG.warn("Cannot lock the disk of {}/{}: {}", side.file.group, volume.name(), e.getMessage());
        }
    }

    /** Locks the disk of a stopped resource by creating its layer, and checks for writes since the boot. */
    void whileDown(Volume volume, Call call) throws HostException {
        Optional<Path> disk = side.backing(volume);
        if (disk.isEmpty()
                || newMetadata
                || side.uninitialized.isSet()
                || side.file
                        .record()
                        .filter(record -> record.sync() != Sync.NEW)
                        .isEmpty()) {
            return;
        }
        wasUp = false;
        side.disk.requireSame(volume, call);
        phase = Phase.WAITING;
        try {
            side.addLayer(volume, call);
        } finally {
            // Check for writes even if creating the layer failed, as it does when the disk is mounted.
            changes.inspectLeniently(disk.get(), call);
        }
        if (changes.trust() != Trust.UNCHANGED) {
            changes.unseal();
        }
    }

    /** Stamps the disk at a system shutdown. If the stamp matches after the boot, the disk needs no verification. */
    void seal(Volume volume, Call call) throws HostException {
        Optional<Path> disk = side.backing(volume);
        if (disk.isPresent()
                && wasUp
                && side.status(volume, call)
                        .filter(now -> now.isPrimary() || now.isDetached())
                        .isEmpty()) {
            sealed = true;
            changes.seal(disk.get(), call);
        }
    }

    /** Call before DRBD or the agent writes to the disk of a stopped resource. */
    void beforeWrites() throws HostException {
        changes.unseal();
    }

    /**
     * Forgets earlier changes. New metadata leads to a full copy, so the disk needs no verification when it is next
     * attached.
     */
    void onNewMetadata() throws HostException {
        changes.reset();
        phase = Phase.WAITING;
        newMetadata = true;
    }

    void forget() throws HostException {
        changes.forget();
        phase = Phase.WAITING;
    }

    /** Starts and monitors the verification. Returns true if it started one, in which case {@code now} is outdated. */
    boolean follow(Volume volume, DrbdStatus now, Call call) throws HostException {
        if (sealed) {
            return false;
        }
        wasUp = true;
        newMetadata = false;
        changes.unseal();
        if (changes.trust() == Trust.UNCHANGED) {
            return false;
        }
        if (!now.isEqual()) {
            phase = phase == Phase.VERIFYING ? Phase.WAITING : phase;
        } else if (now.isVerifying()) {
            phase = Phase.VERIFYING;
        } else if (phase == Phase.WAITING) {
            return isDue(now) && start(volume, call);
        } else if (now.outOfSync() > 0) {
            phase = Phase.REPAIRING;
        } else {
            changes.reset();
            phase = Phase.WAITING;
        }
        return false;
    }

    boolean isDue(DrbdStatus now) {
        return phase == Phase.WAITING
                && now.isEqual()
                && (now.isPrimary() || now.hasEveryWrite())
                && System.nanoTime() - retryAt >= 0
                && changes.trust() != Trust.UNCHANGED;
    }

    private boolean start(Volume volume, Call call) {
        side.mayHaveVerified = true;
        try {
            side.admin(volume, call, "--", "--verify-alg=sha256", "net-options");
            side.admin(volume, call, "--", "--start=0", "verify");
            phase = Phase.VERIFYING;
            LOG.info("Verifying {}/{}, because its DRBD resource has been down", side.file.group, volume.name());
            return true;
        } catch (HostException e) {
            retryAt = System.nanoTime() + RETRY.toNanos();
            LOG.warn("Cannot start verifying {}/{}: {}", side.file.group, volume.name(), e.getMessage());
            return false;
        }
    }

    MirrorState describe(MirrorRecord record, MirrorState state) {
        MirrorState described = changes.trust() == Trust.CHANGED ? BackingFindings.changed(record, state) : state;
        return phase == Phase.VERIFYING ? described.explainedToo("verifying the disk") : described;
    }

    Optional<Reason> finding(Volume volume) throws HostException {
        Optional<Path> disk = side.backing(volume);
        return disk.isPresent() && changes.trust() == Trust.CHANGED
                ? Optional.of(
                        BackingFindings.changed(side.file.need(), side.files().self(), disk.get()))
                : Optional.empty();
    }
}
