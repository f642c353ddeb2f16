package sfo.ops.health;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.volume.DiskProbe;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.VolumeHealth.Symptom;
import sfo.ops.volume.fs.BusyMounts;
import sfo.ops.volume.fs.FileSystemCheck;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;

/** Diagnoses one served volume, using its write probe and the health of the underlying storage. */
final class VolumeWatch {
    private static final Logger LOG = LoggerFactory.getLogger(VolumeWatch.class);
    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(250);

    final VolumeHealth below;

    private final Exec exec;
    private final Volume volume;
    private final Path point;
    private final List<Path> shares;
    private final Optional<DiskProgress> progress;
    private volatile WriteProbe probe;
    /** The fault that the last check of the unmounted volume found, if any. */
    private volatile Optional<Fault> checked = Optional.empty();

    private boolean cutOff;

    VolumeWatch(
            Exec exec,
            Volume volume,
            Path point,
            List<Share> shares,
            VolumeHealth below,
            Optional<DiskProgress> progress) {
        this.progress = progress;
        this.exec = exec;
        this.volume = volume;
        this.point = point;
        this.below = below;
        this.shares = shares.stream()
                .filter(share -> share.volume().equals(volume.name()) && share.takesWrites())
                .map(share -> point.resolve(share.directory()))
                .distinct()
                .toList();
        this.probe = new WriteProbe(exec, point, this.shares, progress);
    }

    WriteProbe probe() {
        return probe;
    }

    void onRepaired() {
        probe = new WriteProbe(exec, point, shares, progress);
    }

    /** The volume's current faults. A partly working volume may have several. */
    List<Fault> faults(Call call) throws HostException {
        Optional<Fault> fault = fault(call);
        if (fault.filter(Fault::isOutage).isPresent()) {
            return List.of(fault.get());
        }
        String name = volume.name();
        Optional<Fault> unwritable = probe.obstacle()
                .map(why -> Fault.Kind.UNWRITABLE.fails(
                        name, "clients cannot create files on volume " + name + ": " + why));
        Optional<Fault> unprobed = probe.unusableFile()
                .map(why -> Fault.Kind.UNKNOWN.fails(name, "volume " + name + " cannot be probed: " + why));
        return Stream.of(fault, unwritable, unprobed).flatMap(Optional::stream).toList();
    }

    private Optional<Fault> fault(Call call) throws HostException {
        WriteProbe write = probe;
        String error = write.error();
        boolean waits = write.hangs();
        boolean spinsUp = waits && write.mayBeSpinningUp() && write.waitsForDevice();
        boolean hangs = waits && !spinsUp;
        boolean hangsBelow = hangs && write.waitsForDevice();
        Optional<Fault> cause =
                below.diagnose(hangsBelow ? Symptom.HANGS : error.isEmpty() ? Symptom.NONE : Symptom.FAILS, call);
        String name = volume.name();
        if (cause.filter(fault -> fault.isOutage() || (error.isEmpty() && !hangs))
                .isPresent()) {
            return cause;
        }
        if (!error.isEmpty()) {
            return checked.or(
                    () -> Optional.of(Fault.Kind.VOLUME.fails(name, "volume " + name + " fails writes: " + error)));
        }
        // Report no hang if the write is waiting for a disk that the back end can inspect. The back end has just found
        // that disk to be slow, not hung.
        if (hangs && !below.waitsForReplica() && !(hangsBelow && below.disk().isPresent())) {
            return Optional.of(Fault.Kind.VOLUME.hangs(
                    name,
                    "writes to volume " + name + " hang"
                            + (hangsBelow ? "" : " before they reach its disk, as on a frozen file system")));
        }
        if (spinsUp && !below.waitsForReplica()) {
            return Optional.of(Fault.Kind.UNKNOWN.fails(
                    name, "volume " + name + " is waiting for its disk, which may be spinning up"));
        }
        return recordedErrors(write);
    }

    /**
     * Reports the errors that ext4 has recorded. Only ext4 keeps running after a metadata error; XFS and btrfs stop.
     */
    private Optional<Fault> recordedErrors(WriteProbe write) throws HostException {
        Optional<Path> counter = write.deviceName().map(device -> Path.of("/sys/fs/ext4", device, "errors_count"));
        try {
            return counter.isEmpty() || Files.readString(counter.get()).strip().equals("0")
                    ? Optional.empty()
                    : Optional.of(Fault.Kind.ERRORS.fails(
                            volume.name(), "the file system of volume " + volume.name() + " has recorded errors"));
        } catch (NoSuchFileException notExt4) {
            return Optional.empty();
        } catch (IOException e) {
            throw new HostException("cannot read " + counter.orElseThrow() + ": " + e, e);
        }
    }

    /** @param disk the volume's device or image file, which must not be mounted */
    void check(FileSystemCheck checker, String group, Path disk, Call call) throws HostException {
        checked = Optional.empty();
        if (volume.hasPool() || volume.bySnapshots()) {
            return;
        }
        if (!Mounts.of(disk).isEmpty()) {
            throw new HostException("volume " + volume.name() + " cannot be checked while it is mounted");
        }
        // First rewrite a block to test that the disk accepts writes. The file system checker would mistake write
        // errors for damage.
        Exec.Output rewrite = exec.run(call, Bundled.DISK_IO.path(), "rewrite", disk.toString());
        Optional<String> report =
                rewrite.ok() ? checker.safeCheck(group, volume, call) : Optional.of(DiskProbe.cause(rewrite));
        if (report.isPresent()) {
            Fault fault = !rewrite.ok() || report.get().contains("Input/output error")
                    ? new DiskProbe(exec, below.disk().orElse(disk))
                            .fault(volume, (rewrite.ok() ? "fails reads: " : "fails writes: ") + report.get(), false)
                    : Fault.Kind.DAMAGE.fails(
                            volume.name(),
                            "the file system of volume " + volume.name() + " is damaged: " + report.get());
            checked = Optional.of(fault);
            throw new HostException(fault.text());
        }
    }

    void evictUsers() throws HostException {
        Set<String> killed = BusyMounts.kill(point);
        if (!killed.isEmpty()) {
            LOG.warn("Killed the processes that were using the failed volume {}: {}", volume.name(), killed);
        }
    }

    /**
     * Kills the volume's daemon or disconnects its disk if it hangs continuously until {@code deadline}.
     *
     * @param deadline a value of {@code System.nanoTime()}
     */
    void freeIfHungUntil(long deadline, Call call) throws HostException {
        Optional<Fault> hang;
        below.diagnose(Symptom.STUCK, call); // Takes a first sample of the disk's progress.
        do {
            Poll.every(SAMPLE_INTERVAL).pause();
            hang = below.diagnose(Symptom.STUCK, call).filter(Fault::hangs);
        } while (hang.isPresent() && System.nanoTime() - deadline < 0);
        if (hang.isEmpty()) {
            return;
        }
        if (hang.get().kind() == Fault.Kind.DAEMON) {
            LOG.warn("Killing the storage daemon of volume {}, which does not respond", volume.name());
            below.killHung(call);
        } else {
            cutOff(hang.get(), call);
        }
    }

    /**
     * Frees a failed volume so that it can be unmounted. If the back end can disconnect the failed storage, local
     * processes keep running. Otherwise the processes that use the volume are evicted.
     */
    synchronized void cutOffIfFailed(Call call) throws HostException {
        Optional<Fault> fault = cutOff ? Optional.empty() : fault(call).filter(it -> it.isOfStorage() && it.isOutage());
        if (fault.isPresent()) {
            cutOff(fault.get(), call);
        }
        below.passErrors();
    }

    private synchronized void cutOff(Fault fault, Call call) throws HostException {
        if (fault.kind() != Fault.Kind.VOLUME && below.cutOff(call)) {
            LOG.warn("Disconnected volume {} from its users: {}", volume.name(), fault.text());
            if (!volume.hasPool()) {
                Mounts.clearDead(exec, point, call);
            }
        } else {
            evictUsers();
        }
        cutOff = true;
    }
}
