package sfo.ops.volume.qemu;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.DiskProbe;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.VolumeHealth.Symptom;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.ErrorHold;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.facts.WriteHold;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * Diagnoses one volume of the built-in mirror. It does not wait for the volume's lock, whose holder may be stuck.
 *
 * @param suspect the daemon that the last diagnosis found unresponsive for no known reason
 */
record QemuHealth(
        VolumeLock lock,
        RecordFile file,
        CoreDaemon core,
        StorageDaemon fuse,
        FrontEnd front,
        ErrorHold errorHold,
        DiskErrors errors,
        WriteHold hold,
        QemuDisk local,
        QemuObserver observer,
        QemuInspection inspection,
        Volume volume,
        DiskProbe probe,
        AtomicReference<Optional<StorageDaemon>> suspect)
        implements VolumeHealth {
    private static final Logger LOG = LoggerFactory.getLogger(QemuHealth.class);
    private static final Duration ANSWER = Duration.ofSeconds(2);

    /** Enough for a daemon that has recovered. A handover diagnoses the volume several times while clients wait. */
    private static final Duration ANSWER_AGAIN = Duration.ofMillis(200);

    private static final Duration SLOW_FLUSH = Duration.ofSeconds(6);

    @Override
    public Optional<Path> disk() {
        return Optional.of(probe.path());
    }

    @Override
    public Optional<Fault> diagnose(Symptom symptom, Call call) throws HostException {
        Optional<Fault> fault = holdsError() ? Optional.of(heldError(call)) : findFault(symptom, call);
        if (fault.isEmpty() && symptom == Symptom.NONE) {
            errorHold.onDiskWorks();
        }
        // Requests that wait for the replica or a daemon block a release even if the disk is dead rather than hung.
        // Report a hang, so that the caller disconnects the volume.
        boolean blocks = symptom == Symptom.STUCK
                && (holdsError()
                        || waitsForReplica()
                        || Objects.requireNonNull(suspect.get()).isPresent());
        return blocks ? fault.map(found -> found.kind().hangs(volume.name(), found.text())) : fault;
    }

    @Override
    public boolean holdsError() {
        return errorHold.isHolding();
    }

    @Override
    public void passErrors() throws HostException {
        errorHold.want(false);
    }

    private Fault heldError(Call call) throws HostException {
        local.collectErrors(volume, call);
        Fault cause = local.inspectOpenDisk(probe)
                .or(() -> errors.fault(probe.path(), volume))
                .orElseGet(() -> probe.fault(volume, "has failed a request", false));
        return Fault.Kind.DISK.fails(
                volume.name(),
                cause.text() + "; clients wait up to " + ErrorHold.LIMIT.toSeconds() + " s for a handover");
    }

    private Optional<Fault> findFault(Symptom symptom, Call call) throws HostException {
        Optional<Fault> fault = inspect(symptom, call);
        Optional<MirrorRecord> record = file.record();
        if (record.isEmpty() || symptom == Symptom.STUCK) {
            return fault;
        }
        local.collectErrors(volume, call);
        if (fault.filter(found -> found.kind() == Fault.Kind.DISK).isPresent()) {
            return fault;
        }
        errors.testReads(probe.path(), volume, System.nanoTime());
        Optional<Fault> media = errors.fault(probe.path(), volume);
        // If the disk has media errors and the replica is up to date, report a failed disk instead of repairing in
        // place. A repair would drop the good replica, or mirror a file system checker's changes from the bad disk to
        // it.
        boolean needsRepair = fault.isPresent() || symptom == Symptom.FAILS;
        if (media.isPresent()
                && needsRepair
                && record.get().sync() == Sync.REPLICATING
                && !volume.mirrorsAsynchronously()) {
            return Optional.of(Fault.Kind.DISK.fails(volume.name(), media.get().text()));
        }
        return fault.or(() -> media);
    }

    private Optional<Fault> inspect(Symptom symptom, Call call) throws HostException {
        Optional<MirrorRecord> record = file.record();
        if (symptom == Symptom.NONE || !core.running()) {
            suspect.set(Optional.empty());
        }
        if (record.isPresent() && symptom == Symptom.STUCK) {
            // Diagnose a stuck volume in any role, because a failed promotion must be reverted too.
            return hang(symptom);
        }
        if (record.isEmpty() || (symptom != Symptom.UNUSED && record.get().role() != Role.PRIMARY)) {
            return Optional.empty();
        }
        Volume sized = record.get().volume();
        // Ignore a stopped daemon while the volume is locked, because the lock's holder may be restarting it on
        // purpose.
        boolean down = symptom != Symptom.UNUSED && !(core.running() && front.running()) && !lock.isLocked();
        boolean works = symptom == Symptom.NONE && !down;
        Optional<Fault> fault = works ? local.inspectOpenDisk(probe) : probe.inspect(sized);
        if (fault.isEmpty() && local.reservation(sized).isExhausted(call)) {
            fault = Optional.of(probe.fault(volume, "fails writes: its file system is full", false));
        }
        if (fault.isPresent() || symptom == Symptom.UNUSED) {
            return fault;
        }
        if (down || symptom == Symptom.FAILS) {
            fault = probe.read(volume);
        }
        if (fault.isEmpty() && down) {
            return Optional.of(Fault.Kind.DAEMON.fails(volume.name(), daemonText("is not running")));
        }
        return fault.isEmpty() && symptom == Symptom.HANGS ? hang(symptom) : fault;
    }

    private Optional<Fault> hang(Symptom symptom) throws HostException {
        probe.startRead();
        Optional<StorageDaemon> silent = silentDaemon(symptom);
        suspect.set(silent);
        if (silent.isPresent() && !core.isBlockedInKernel()) {
            // Test the disk first, because a daemon also stops responding while it waits for asynchronous disk
            // requests.
            return testDisk()
                    .or(() -> Optional.of(Fault.Kind.DAEMON.hangs(volume.name(), daemonText("does not respond"))));
        }
        if (silent.isEmpty() && symptom == Symptom.STUCK) {
            return testDisk();
        }
        return probe.hasProgressed() || (silent.isEmpty() && isCoreUnavailable())
                ? Optional.empty()
                : Optional.of(probe.fault(volume, "does not complete writes", true));
    }

    private Optional<Fault> testDisk() throws HostException {
        return probe.readAndFlush(volume, ANSWER).filter(fault -> !fault.hangs() || !probe.hasProgressed());
    }

    private String daemonText(String problem) {
        return "the storage daemon of volume " + volume.name() + " " + problem;
    }

    /**
     * The unresponsive daemon, if any. The FUSE daemon does not count while it waits for the core daemon, because
     * killing it would fail the pending request.
     */
    private Optional<StorageDaemon> silentDaemon(Symptom symptom) {
        if (isStillSilent(core)) {
            return Optional.of(core);
        }
        boolean waiting = symptom != Symptom.STUCK && isCoreUnavailable();
        return Optional.of(fuse).filter(_ -> !waiting && isStillSilent(fuse));
    }

    private boolean isStillSilent(StorageDaemon daemon) {
        return isSilent(daemon, Optional.of(daemon).equals(suspect.get()) ? ANSWER_AGAIN : ANSWER);
    }

    private boolean isCoreUnavailable() {
        return waitsForReplica() || !core.running();
    }

    private static boolean isSilent(StorageDaemon daemon, Duration wait) {
        return daemon.running() && !daemon.answers(Call.within(wait));
    }

    @Override
    public boolean waitsForReplica() {
        return observer.waitsForReplica();
    }

    @Override
    public void killHung(Call call) throws HostException {
        Optional<StorageDaemon> silent =
                Objects.requireNonNull(suspect.get()).filter(daemon -> isSilent(daemon, ANSWER));
        if (silent.isPresent()) {
            observer.noteLink();
            silent.get().kill(call);
        }
        // Test the disk before the daemon is restarted. A restart disconnects the replica, which may be the only good
        // copy.
        Optional<Fault> fault = probe.inspect(file.need().volume());
        if (fault.isEmpty()) {
            fault = probe.readAndFlush(volume, SLOW_FLUSH);
        }
        if (fault.isPresent()) {
            throw new HostException(fault.get().text());
        }
    }

    /**
     * Fails all requests to the volume. Stops the front end first. No write is acknowledged after that, so the state of
     * the mirror is final.
     */
    @Override
    public boolean cutOff(Call call) throws HostException {
        front.abort(call);
        passErrors();
        observer.noteLink();
        hold.onStopped(System.nanoTime());
        recordLastState();
        local.onCutOff(probe);
        core.kill(call);
        return true;
    }

    private void recordLastState() throws HostException {
        try {
            lock.tryRun(200, () -> inspection.examine(Call.within(ANSWER)));
        } catch (HostException e) {
            LOG.info("{} is cut off without a last answer: {}", file, e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("the agent is stopping", e);
        }
    }
}
