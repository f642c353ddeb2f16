package sfo.ops.volume.drbd;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.volume.BlockStat;
import sfo.ops.volume.DiskProbe;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.disk.DriverRecovery;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Volume;

/** Diagnoses a DRBD volume from the kernel's last report, without waiting for the volume's lock. */
final class DrbdHealth implements VolumeHealth {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdHealth.class);

    /**
     * How long a disk must stay detached to count as failed. A healthy disk is also briefly detached while the resource
     * starts or stops.
     */
    private static final Duration DETACHED_FOR_GOOD = Duration.ofSeconds(10);

    private final Drbdadm drbdadm;
    private final DrbdDisk local;
    private final DiskErrors errors;
    private final DrbdOperations operations;
    private final Volume volume;
    private final Optional<DiskProbe> backing;
    private final VolumeHealth device;
    private volatile long attachedAt = System.nanoTime();
    private volatile long respondedAt = System.nanoTime();

    /** @param device diagnoses DRBD's own device */
    DrbdHealth(
            Exec exec,
            Drbdadm drbdadm,
            DrbdDisk local,
            DiskErrors errors,
            DrbdOperations operations,
            Volume volume,
            VolumeHealth device) {
        this.drbdadm = drbdadm;
        this.local = local;
        this.errors = errors;
        this.operations = operations;
        this.volume = volume;
        this.device = device;
        this.backing = local.backing(volume).map(path -> new DiskProbe(exec, path));
    }

    @Override
    public Optional<Fault> diagnose(Symptom symptom, Call call) throws HostException {
        Optional<DrbdStatus> now = drbdadm.reported();
        Optional<Fault> earlier = now.flatMap(status -> earlierErrors(status, System.nanoTime()));
        return current(now, symptom, call).or(() -> earlier);
    }

    /**
     * Reports a disk that has failed earlier. DRBD detaches a disk at its first error, and a standby reattaches it. The
     * disk may still have bad sectors, so the fault remains until the disk is consistent and has been read in full.
     */
    Optional<Fault> earlierErrors(DrbdStatus status, long now) {
        if (!status.isDetached()) {
            attachedAt = now;
        }
        return backing.map(DiskProbe::path).flatMap(disk -> {
            if (now - attachedAt > DETACHED_FOR_GOOD.toNanos()) {
                errors.record(disk, DiskErrors.Failure.READ, "DRBD has had to detach it");
            } else if (status.isEqual() || (!status.isPrimary() && status.isConsistent())) {
                errors.testReads(disk, volume, now);
            }
            // Do not report earlier errors on a primary. If its disk fails again, DRBD serves the clients from the
            // replica.
            return errors.fault(disk, volume).filter(fault -> !status.isPrimary());
        });
    }

    private Optional<Fault> current(Optional<DrbdStatus> now, Symptom symptom, Call call) throws HostException {
        if (now.isEmpty()) {
            attachedAt = System.nanoTime();
            return backing.flatMap(disk -> disk.inspect(volume));
        }
        DrbdStatus status = now.get();
        String disk = backing.map(probe -> "disk " + probe.path()).orElse("the disk") + " of volume " + volume.name();
        if (status.isPrimary() && !status.isConsistent() && status.peerHasEveryWrite()) {
            return Optional.of(Fault.Kind.DETACHED.fails(
                    volume.name(),
                    disk + (status.isDetached() ? " has failed" : " is being rebuilt")
                            + "; clients are served from the replica"));
        }
        if (status.isDetached() || (status.isPrimary() && !status.isConsistent())) {
            String text = disk + " has failed: DRBD reports " + status.disk();
            // Stalled requests block an operation that is stuck, until cutOff ends them.
            return Optional.of(
                    symptom == Symptom.STUCK && status.stalled()
                            ? Fault.Kind.DISK.hangs(volume.name(), text)
                            : Fault.Kind.DISK.fails(volume.name(), text));
        }
        boolean progresses = backing.map(DiskProbe::hasProgressed).orElse(true);
        if (progresses || symptom == Symptom.NONE) {
            respondedAt = System.nanoTime();
        }
        if ((symptom == Symptom.HANGS || symptom == Symptom.STUCK) && !progresses && waitsForDisk()) {
            return Optional.of(Fault.Kind.DISK.hangs(volume.name(), disk + " does not complete writes"));
        }
        return device.diagnose(symptom, call);
    }

    private boolean waitsForDisk() throws HostException {
        Optional<Path> below = local.layer(volume).device().or(() -> local.backing(volume));
        Optional<BlockStat> stat = below.flatMap(BlockStat::directory).flatMap(BlockStat::read);
        return stat.isPresent() && stat.get().inFlight() > 0;
    }

    @Override
    public boolean waitsForReplica() {
        return drbdadm.was(status -> status.frozen() || !status.quorum());
    }

    /**
     * Waits for a hung disk. If the standby takes over meanwhile, it ends the connection, and the wait has no limit
     * because no client depends on it.
     *
     * <p>Otherwise the disk is detached once its driver's time for completing or failing a request has expired, so that
     * the replica completes the requests. That is the last resort, because DRBD crashes the kernel if a detached disk
     * completes a request later. On a primary without usable data, all requests fail instead.
     */
    @Override
    public boolean cutOff(Call original) throws HostException {
        Duration limit = original.left();
        boolean hung = drbdadm.was(now -> now.isPrimary() && (now.isEqual() || now.frozen())) && outlastsDriver(limit);
        boolean waits = operations.cutOff(volume, hung, Call.of(original.tag(), limit));
        while (waits && isHung(Call.within(limit))) {
            Poll.every(Duration.ofSeconds(1)).pause();
        }
        // Return false even after a detach, because the processes that use the volume must still be stopped.
        return false;
    }

    /** Returns false once the disk responds, and true if it is still hung after its driver's recovery time. */
    private boolean outlastsDriver(Duration probeLimit) throws HostException {
        if (!isHung(Call.within(probeLimit))) {
            return false;
        }
        Optional<Path> disk = backing.map(DiskProbe::path).flatMap(BlockStat::directory);
        Duration recovery = disk.isPresent() ? DriverRecovery.of(disk.get()) : DriverRecovery.UNKNOWN;
        LOG.warn(
                "The release of volume {} waits for its hung disk, whose driver may take {} s to recover it",
                volume.name(),
                recovery.toSeconds());
        boolean hung;
        do {
            Poll.every(Duration.ofSeconds(1)).pause();
            hung = isHung(Call.within(probeLimit));
        } while (hung && System.nanoTime() - respondedAt < recovery.toNanos());
        return hung;
    }

    private boolean isHung(Call call) throws HostException {
        return diagnose(Symptom.HANGS, call)
                .filter(fault -> fault.kind() == Fault.Kind.DISK && fault.hangs())
                .isPresent();
    }
}
