package sfo.ops.volume.qemu;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.DiskProbe;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.VolumeHealth.Symptom;
import sfo.ops.volume.disk.DiskErrors.Failure;
import sfo.ops.volume.qemu.daemon.ErrorHold;
import sfo.ops.volume.qemu.daemon.FailedRequests;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/** Diagnoses one volume of the built-in mirror. It does not wait for the volume's lock, whose holder may be stuck. */
final class QemuHealth implements VolumeHealth {
    private static final Logger LOG = LoggerFactory.getLogger(QemuHealth.class);
    private static final Duration ANSWER = Duration.ofSeconds(2);
    private static final Duration BUSY = Duration.ofMillis(200);
    private static final Duration SLOW_FLUSH = Duration.ofSeconds(6);

    private final QemuMirror mirror;
    private final QemuVolume side;
    private final Volume volume;
    private final DiskProbe disk;
    /** The daemon that the last diagnosis found unresponsive for no known reason. */
    private volatile Optional<StorageDaemon> suspect = Optional.empty();

    QemuHealth(QemuMirror mirror, QemuVolume side, Volume volume) {
        this.mirror = mirror;
        this.side = side;
        this.volume = volume;
        this.disk =
                new DiskProbe(mirror.exec(), mirror.backing(side.group, volume).path());
    }

    @Override
    public Optional<Path> disk() {
        return Optional.of(disk.path());
    }

    @Override
    public Optional<Fault> diagnose(Symptom symptom, Call call) throws HostException {
        Optional<Fault> fault = holdsError() ? Optional.of(heldError(call)) : findFault(symptom, call);
        if (fault.isEmpty() && symptom == Symptom.NONE) {
            side.errorHold.onDiskWorks();
        }
        // Requests that wait for the replica or a daemon block a release even if the disk is dead rather than hung.
        // Report a hang, so that the caller disconnects the volume.
        boolean blocks = symptom == Symptom.STUCK && (holdsError() || waitsForReplica() || suspect.isPresent());
        return blocks ? fault.map(found -> found.kind().hangs(volume.name(), found.text())) : fault;
    }

    @Override
    public boolean holdsError() {
        return side.errorHold.isHolding();
    }

    @Override
    public void passErrors() throws HostException {
        side.errorHold.want(false);
    }

    private Fault heldError(Call call) throws HostException {
        collectErrors(call);
        Fault cause = inspectOpenDisk()
                .or(() -> side.errors.fault(disk.path(), volume))
                .orElseGet(() -> disk.fault(volume, "has failed a request", false));
        return Fault.Kind.DISK.fails(
                volume.name(),
                cause.text() + "; clients wait up to " + ErrorHold.LIMIT.toSeconds() + " s for a handover");
    }

    private Optional<Fault> findFault(Symptom symptom, Call call) throws HostException {
        Optional<Fault> fault = probe(symptom, call);
        Optional<MirrorRecord> record = side.record();
        if (record.isEmpty() || symptom == Symptom.STUCK) {
            return fault;
        }
        collectErrors(call);
        if (fault.filter(found -> found.kind() == Fault.Kind.DISK).isPresent()) {
            return fault;
        }
        side.errors.testReads(disk.path(), volume, System.nanoTime());
        Optional<Fault> media = side.errors.fault(disk.path(), volume);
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

    /**
     * Records the failed requests. Skips failures that a directly visible problem explains. That problem is reported as
     * a separate fault, which clears as soon as the problem ends.
     */
    void collectErrors(Call call) throws HostException {
        // Synchronize with the mirror's own probe, so that a diagnosis cannot miss an error that is being recorded.
        synchronized (side.failedRequests) {
            recordFailedRequests(call);
        }
    }

    private void recordFailedRequests(Call call) throws HostException {
        MirrorRecord record = side.needRecord();
        boolean byKernel = record.role() == Role.PRIMARY && !side.front.daemon.running() && side.front.running();
        List<FailedRequests.Request> failed = side.failedRequests.take(
                disk.path(),
                volume.bytes(),
                side.coreDaemon.pid(),
                byKernel ? Optional.of(side.front.disk()) : Optional.empty());
        if (failed.isEmpty()
                || inspectOpenDisk().isPresent()
                || mirror.reservation(side, record.volume()).isExhausted(call)) {
            return;
        }
        Failure write = record.role() == Role.SECONDARY ? Failure.REPLICA_WRITE : Failure.WRITE;
        failed.forEach(
                request -> side.errors.record(disk.path(), request.write() ? write : Failure.READ, request.cause()));
    }

    /**
     * Fails the read of a bad sector, which the FUSE daemon would otherwise repeat forever while serving nothing else.
     * Call with the volume locked.
     */
    static void endRepeatedRead(QemuVolume side) throws HostException {
        // Do nothing while writes are held, because failNextRead rearranges QEMU's nodes and would wait for those
        // writes.
        if (side.failedRequests.takeDroppedRead()
                && !side.waitsForReplica()
                && side.front.daemon.running()
                && !side.front.daemon.answers(Call.within(BUSY))
                && !side.errorHold.onUnansweredError()) {
            side.core.failNextRead(Call.within(ANSWER));
        }
    }

    /**
     * Reports a fault only if it concerns the disk that the daemon has open, because the path may now lead to a
     * different disk.
     */
    private Optional<Fault> inspectOpenDisk() throws HostException {
        Volume sized = side.needRecord().volume();
        return disk.inspect(sized)
                .filter(any -> disk.isShortFile(sized)
                        || side.coreDaemon.pid().stream().allMatch(disk::isOpenIn));
    }

    /** Whether the disk has failed a request of this kind, and has not been proved to work since. */
    boolean hasFailed(Failure failure, Call call) throws HostException {
        collectErrors(call);
        return side.errors.has(disk.path(), failure);
    }

    /**
     * Refuses a resync that would leave the replica inconsistent, or fill it with the zeros that QEMU reads beyond the end
     * of a disk.
     *
     * @param whole whether the resync reads the whole disk, and not only recent writes
     */
    void needReadable(boolean whole, Call call) throws HostException {
        Optional<Fault> fault = inspectOpenDisk().filter(any -> disk.isShort(volume));
        if (fault.isEmpty() && whole && hasFailed(Failure.READ, call)) {
            fault = side.errors.fault(disk.path(), volume);
        }
        if (fault.isPresent()) {
            throw new HostException(
                    "a resync would damage the replica, because " + fault.get().text());
        }
    }

    private Optional<Fault> probe(Symptom symptom, Call call) throws HostException {
        Optional<MirrorRecord> record = side.record();
        if (symptom == Symptom.NONE || !side.coreDaemon.running()) {
            suspect = Optional.empty();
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
        boolean down = symptom != Symptom.UNUSED
                && !(side.coreDaemon.running() && side.front.running())
                && !side.lock.isLocked();
        boolean works = symptom == Symptom.NONE && !down;
        Optional<Fault> fault = works ? inspectOpenDisk() : disk.inspect(sized);
        if (fault.isEmpty() && mirror.reservation(side, sized).isExhausted(call)) {
            fault = Optional.of(disk.fault(volume, "fails writes: its file system is full", false));
        }
        if (fault.isPresent() || symptom == Symptom.UNUSED) {
            return fault;
        }
        if (down || symptom == Symptom.FAILS) {
            fault = disk.read(volume);
        }
        if (fault.isEmpty() && down) {
            return Optional.of(Fault.Kind.DAEMON.fails(volume.name(), daemonText("is not running")));
        }
        return fault.isEmpty() && symptom == Symptom.HANGS ? hang(symptom) : fault;
    }

    private Optional<Fault> hang(Symptom symptom) throws HostException {
        Optional<StorageDaemon> silent = silentDaemon(symptom);
        suspect = silent;
        if (silent.isPresent() && !side.coreDaemon.isBlockedInKernel()) {
            // Test the disk first, because a daemon also stops responding while it waits for asynchronous disk
            // requests.
            return testDisk()
                    .or(() -> Optional.of(Fault.Kind.DAEMON.hangs(volume.name(), daemonText("does not respond"))));
        }
        if (silent.isEmpty() && symptom == Symptom.STUCK) {
            return testDisk();
        }
        return disk.hasProgressed() || (silent.isEmpty() && isCoreUnavailable())
                ? Optional.empty()
                : Optional.of(disk.fault(volume, "does not complete writes", true));
    }

    private Optional<Fault> testDisk() throws HostException {
        return disk.readAndFlush(volume, ANSWER).filter(fault -> !fault.hangs() || !disk.hasProgressed());
    }

    private String daemonText(String problem) {
        return "the storage daemon of volume " + volume.name() + " " + problem;
    }

    /**
     * The unresponsive daemon, if any. The FUSE daemon does not count while it waits for the core daemon, because
     * killing it would fail the pending request.
     */
    private Optional<StorageDaemon> silentDaemon(Symptom symptom) {
        if (isSilent(side.coreDaemon)) {
            return Optional.of(side.coreDaemon);
        }
        boolean waiting = symptom != Symptom.STUCK && isCoreUnavailable();
        return Optional.of(side.front.daemon).filter(front -> !waiting && isSilent(front));
    }

    private boolean isCoreUnavailable() {
        return waitsForReplica() || !side.coreDaemon.running();
    }

    private static boolean isSilent(StorageDaemon daemon) {
        return daemon.running() && !daemon.answers(Call.within(ANSWER));
    }

    @Override
    public boolean waitsForReplica() {
        return side.waitsForReplica();
    }

    @Override
    public void killHung(Call call) throws HostException {
        Optional<StorageDaemon> silent = suspect.filter(QemuHealth::isSilent);
        if (silent.isPresent()) {
            side.noteLink();
            silent.get().kill(call);
        }
        // Test the disk before the daemon is restarted. A restart disconnects the replica, which may be the only good
        // copy.
        Optional<Fault> fault = disk.inspect(side.needRecord().volume());
        if (fault.isEmpty()) {
            fault = disk.readAndFlush(volume, SLOW_FLUSH);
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
        side.front.abort(call);
        passErrors();
        side.noteLink();
        side.evidence.onStopped(System.nanoTime());
        recordLastState();
        side.failedDisk(Optional.of(disk));
        side.coreDaemon.kill(call);
        return true;
    }

    private void recordLastState() throws HostException {
        try {
            if (side.lock.tryLock(200, TimeUnit.MILLISECONDS)) {
                try {
                    side.examine(Call.within(ANSWER));
                } catch (HostException e) {
                    LOG.info("{}/{} is cut off without a last answer: {}", side.group, side.name, e.getMessage());
                } finally {
                    side.lock.unlock();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("the agent is stopping", e);
        }
    }

    /** See {@link OtherCopies#peerComplete}. A running or cleanly stopped mirror already shows this in its state. */
    static boolean isPeerComplete(QemuVolume side, MirrorRecord record, MirrorState state) {
        if (record.role() == Role.IDLE && record.sync() == Sync.CLEAN) {
            return state.sync() == Sync.FAILED;
        }
        boolean mirrored = record.sync() == (record.role() == Role.PRIMARY ? Sync.REPLICATING : Sync.LOST);
        return mirrored
                && record.role() != Role.SECONDARY
                && state.sync() != Sync.REPLICATING
                && !record.volume().mirrorsAsynchronously()
                && side.evidence.vouches(System.nanoTime());
    }
}
