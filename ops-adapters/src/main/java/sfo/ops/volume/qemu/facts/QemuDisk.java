package sfo.ops.volume.qemu.facts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DiskProbe;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.disk.DiskErrors.Failure;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.FailedRequests;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.Volume;

/**
 * One volume's backing, and the errors that it has had.
 *
 * @param failedDisk the disk whose failure caused the volume to be cut off, until it responds again
 */
public record QemuDisk(
        Exec exec,
        Backings backings,
        RecordFile file,
        Path folder,
        CoreDaemon core,
        StorageDaemon fuse,
        FrontEnd front,
        FailedRequests failedRequests,
        DiskErrors errors,
        AtomicReference<Optional<DiskProbe>> failedDisk) {

    public String appliance() {
        return backings.appliance();
    }

    public Backing backing(Volume volume) {
        return backings.backing(file.group, volume);
    }

    public Path keptFolder(Volume volume) {
        return backings.keptFolder(file.group, volume);
    }

    public BackingGuard guard(Volume volume) {
        return new BackingGuard(exec, file, core, folder, failedDisk, backing(volume));
    }

    public Reservation reservation(Volume volume) {
        return new Reservation(exec, backing(volume), file.sibling("reserved"));
    }

    public DiskProbe probe(Volume volume) {
        return new DiskProbe(exec, backing(volume).path());
    }

    /** Keeps the larger size, so that a definition from before the volume grew cannot truncate its file system. */
    public Volume neverShrunk(Volume volume) throws HostException {
        return volume.withBytes(Math.max(volume.bytes(), file.need().volume().bytes()));
    }

    /** Throws if another volume uses the path, even if its backing is a file or is not currently locked. */
    public void needNoOtherVolume(Path path) throws HostException {
        for (RecordFile other : RecordFile.all(backings.records())) {
            if (other.group.equals(file.group) && other.volume.equals(file.volume)) {
                continue;
            }
            Path used = backings.backing(other.group, other.need().volume()).path();
            Io.TERSE.run("cannot compare " + path + " with " + used, () -> {
                if (Files.exists(used) && Files.exists(path) && Files.isSameFile(used, path)) {
                    throw new HostException(path + " is the backing storage of volume " + other);
                }
            });
        }
    }

    public void onCutOff(DiskProbe disk) {
        failedDisk.set(Optional.of(disk));
    }

    public boolean wasCutOff() {
        return Objects.requireNonNull(failedDisk.get()).isPresent();
    }

    /** Stores the pending errors. The probe has emptied the daemon's log, so the next agent would not find them there. */
    public void recordPendingErrors(Call call) throws HostException {
        if (failedRequests.hasPending() && file.record().isPresent()) {
            collectErrors(file.need().volume(), call);
        }
    }

    /**
     * Records the failed requests. Skips failures that a directly visible problem explains. That problem is reported as
     * a separate fault, which clears as soon as the problem ends.
     */
    public void collectErrors(Volume volume, Call call) throws HostException {
        // Synchronize with the mirror's own probe, so that a diagnosis cannot miss an error that is being recorded.
        synchronized (failedRequests) {
            DiskProbe disk = probe(volume);
            MirrorRecord record = file.need();
            boolean byKernel = record.role() == Role.PRIMARY && !fuse.running() && front.running();
            List<FailedRequests.Request> failed = failedRequests.take(
                    disk.path(), volume.bytes(), core.pid(), byKernel ? Optional.of(front.disk()) : Optional.empty());
            if (failed.isEmpty()
                    || inspectOpenDisk(disk).isPresent()
                    || reservation(record.volume()).isExhausted(call)) {
                return;
            }
            Failure write = record.role() == Role.SECONDARY ? Failure.REPLICA_WRITE : Failure.WRITE;
            failed.forEach(
                    request -> errors.record(disk.path(), request.write() ? write : Failure.READ, request.cause()));
        }
    }

    /**
     * Reports a fault only if it concerns the disk that the daemon has open, because the path may now lead to a
     * different disk.
     */
    public Optional<Fault> inspectOpenDisk(DiskProbe disk) throws HostException {
        Volume sized = file.need().volume();
        return disk.inspect(sized)
                .filter(any -> disk.isShortFile(sized) || core.pid().stream().allMatch(disk::isOpenIn));
    }

    /** Like {@link Backing#sums}, but also records a disk read error. Needs no lock. */
    public List<Long> sums(Volume volume, long first, int count, Call call) throws HostException {
        try {
            return backing(volume).sums(first, count, call);
        } catch (HostException e) {
            // Subclasses of IOException indicate a failed open or an interrupt, not a disk error.
            if (e.getCause() instanceof IOException cause && cause.getClass() == IOException.class) {
                errors.record(backing(volume).path(), Failure.READ, cause.getMessage() + " on a read");
            }
            throw e;
        }
    }

    /** Counts only the errors that have been collected. */
    public boolean hasReadErrors(Volume volume) {
        return errors.has(backing(volume).path(), Failure.READ);
    }

    public void onResynced(Volume volume) {
        errors.onResynced(backing(volume).path());
    }

    /** Whether a FUSE daemon may still be repeating a read that has failed. */
    public boolean retriesReads(Call call) throws HostException {
        return fuse.running() && hasFailed(file.need().volume(), Failure.READ, call);
    }

    /** Whether the disk has failed a request of this kind, and has not been proved to work since. */
    public boolean hasFailed(Volume volume, Failure failure, Call call) throws HostException {
        collectErrors(volume, call);
        return errors.has(backing(volume).path(), failure);
    }

    /**
     * Refuses a resync that would leave the replica inconsistent, or fill it with the zeros that QEMU reads beyond the end
     * of a disk.
     *
     * @param whole whether the resync reads the whole disk, and not only recent writes
     */
    public void needReadable(Volume volume, boolean whole, Call call) throws HostException {
        DiskProbe disk = probe(volume);
        Optional<Fault> fault = inspectOpenDisk(disk).filter(any -> disk.isShort(volume));
        if (fault.isEmpty() && whole && hasFailed(volume, Failure.READ, call)) {
            fault = errors.fault(disk.path(), volume);
        }
        if (fault.isPresent()) {
            throw new HostException(
                    "a resync would damage the replica, because " + fault.get().text());
        }
    }
}
