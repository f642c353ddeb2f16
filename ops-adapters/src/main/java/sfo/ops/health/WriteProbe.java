package sfo.ops.health;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Probe;
import sfo.ops.exec.ProcFs;
import sfo.ops.health.IdleDisk.Use;
import sfo.ops.health.ProbeProcess.Reply;
import sfo.ops.volume.BlockStat;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.model.Timings;
import sfo.protocol.model.VolumeProgress;

/**
 * Writes and flushes one block of a mounted volume, which also advances its progress (ADR 0016). The write runs in a child process, because the agent could not be
 * restarted if one of its own threads were blocked on a hung volume.
 */
final class WriteProbe {
    /** A volume counts as hung if it completes no request for this long. If any request completes, it is only slow. */
    static final Duration HANG = Duration.ofSeconds(6);
    /** The hang timeout for a volume without I/O counters, whose progress cannot be observed. */
    private static final Duration HANG_UNCOUNTED = Duration.ofSeconds(30);

    /** The time limit of a probe. It is effectively unlimited, because a mirror may hold back a write indefinitely. */
    private static final Duration LIMIT = Duration.ofDays(365);

    /** The interval between runs that also create a file and inspect every share. */
    private static final Duration THOROUGH_INTERVAL = Duration.ofMillis(8_700);
    /** The interval between writes while clients use the volume, so that its progress follows their writes closely. */
    private static final Duration BUSY_INTERVAL = Duration.ofMillis(900);

    private final ProbeFile file;
    private final FileCreation creation;
    private final Path point;
    private final Optional<DiskProgress> disk;
    private final Probe<String> probe = new Probe<>("");
    private final IdleDisk idle = new IdleDisk(System.nanoTime());
    private volatile Optional<Path> device = Optional.empty();
    private volatile Optional<String> obstacle = Optional.empty();
    private Optional<Mounts.Mount> first = Optional.empty();
    /** When the last write ended, or else when the volume was mounted. */
    private volatile long awakeAt = System.nanoTime();

    /** The volume's I/O counter after the last write. */
    private volatile long writtenAt;

    private volatile Optional<VolumeProgress> progress = Optional.empty();
    private long thoroughAt = System.nanoTime();
    private BlockStat previous = BlockStat.NONE;
    private long progressAt = System.nanoTime();

    /**
     * @param shares the directories in which clients may create files
     * @param disk empty for a volume without a block mirror
     */
    WriteProbe(Exec exec, Path point, List<Path> shares, Optional<DiskProgress> disk) {
        this.disk = disk;
        ProbeProcess process = new ProbeProcess(exec, ProbeProcess.LINGER);
        this.file = new ProbeFile(exec, process, point);
        this.creation = new FileCreation(process, point, shares);
        this.point = point;
    }

    /** @param now whether to write at once, even to an idle volume */
    void start(Duration interval, boolean now) {
        boolean urgent = now || !probe.result().isEmpty();
        boolean busy = disk.isPresent() && !mayBeAsleep() && stat().isPresent() && counter() != writtenAt;
        probe.start(urgent ? Duration.ZERO : busy ? BUSY_INTERVAL : interval, () -> {
            try {
                return run(urgent);
            } finally {
                if (urgent) {
                    awakeAt = System.nanoTime();
                }
            }
        });
    }

    void await(Duration age) throws HostException {
        probe.await(age);
    }

    /** Assumes that the disk has spun down. Use this if it is unknown when the volume was last used. */
    void assumeAsleep() {
        awakeAt = System.nanoTime() - Timings.SPIN_DOWN.toNanos();
    }

    /** Whether the disk may have spun down before the current or next write. */
    boolean mayBeAsleep() {
        return probe.runningSince().orElseGet(System::nanoTime) - awakeAt >= Timings.SPIN_DOWN.toNanos();
    }

    /** Whether a write that {@link #hangs} could be explained by a disk that is still spinning up. */
    boolean mayBeSpinningUp() {
        long limit = Timings.SPIN_UP.plus(HANG).toNanos();
        return mayBeAsleep() && probe.runningSince().stream().anyMatch(since -> System.nanoTime() - since <= limit);
    }

    /** Why the last write failed; empty if it did not. */
    String error() {
        String cause = probe.result();
        return ProbeFile.isAboutPath(cause) ? "" : cause;
    }

    /** The newest progress that the mirror has acknowledged. */
    Optional<VolumeProgress> progress() {
        return progress;
    }

    /** Why the probe's own file cannot be used. */
    Optional<String> unusableFile() {
        return Optional.of(probe.result()).filter(ProbeFile::isAboutPath).map(cause -> file.path() + ": " + cause);
    }

    /** Why clients cannot create a file, although the storage works. */
    Optional<String> obstacle() {
        return obstacle;
    }

    /**
     * Whether the probe's write has been pending for over two seconds. Storage this slow can also make the
     * servers' health checks time out.
     */
    boolean isSlow() {
        return probe.runningSince().stream()
                .anyMatch(since ->
                        System.nanoTime() - since > Duration.ofSeconds(2).toNanos());
    }

    synchronized boolean hangs() {
        long now = System.nanoTime();
        Optional<BlockStat> stat = stat();
        BlockStat current = stat.orElse(BlockStat.NONE);
        if (current.hasCompletedSince(previous)) {
            progressAt = now;
        }
        previous = current;
        long limit = (stat.isPresent() ? HANG : HANG_UNCOUNTED).toNanos();
        return now - progressAt > limit && probe.runningSince().stream().anyMatch(since -> now - since > limit);
    }

    /**
     * Whether the device has requests in flight. False if the write is still in the file system, as during a freeze.
     */
    boolean waitsForDevice() {
        return stat().map(stat -> stat.inFlight() > 0).orElse(true);
    }

    /** The kernel's name of the volume's device. */
    Optional<String> deviceName() {
        return device.map(ProcFs::target).map(link -> String.valueOf(link.getFileName()));
    }

    private Optional<BlockStat> stat() {
        return device.flatMap(BlockStat::read);
    }

    private String run(boolean urgent) {
        try {
            Path real = Mounts.real(point);
            List<Mounts.Mount> all = Mounts.within(real);
            Optional<Mounts.Mount> mount =
                    all.stream().filter(each -> each.point().equals(real)).findFirst();
            if (mount.isEmpty()) {
                return "it is not mounted";
            }
            Optional<Mounts.Mount> cover = isOwn(mount.get()) ? creation.cover(mount.get(), all) : mount;
            if (cover.isPresent()) {
                Path hidden = cover.get().point();
                obstacle = Optional.of(cover.get().source() + " is mounted over " + hidden
                        + ", and is not replicated; save what was written there, then run: umount " + hidden);
                if (hidden.equals(mount.get().point())) {
                    return "";
                }
            }
            device = Optional.of(mount.get().source())
                    .filter(source -> source.startsWith("/dev/"))
                    .map(Path::of)
                    .flatMap(BlockStat::directory);
            if (mount.get().readOnly()) {
                return "its file system is read-only, after an error or a remount";
            }
            boolean thorough = urgent || obstacle.isPresent() || System.nanoTime() - thoroughAt >= 0;
            if (thorough) {
                thoroughAt = System.nanoTime() + THOROUGH_INTERVAL.toNanos();
            }
            Use use = idle.use(counter(), System.nanoTime());
            return write(urgent ? Use.IN_USE : use, thorough && cover.isEmpty());
        } catch (HostException e) {
            throw new IllegalStateException(e.getMessage(), e); // This failure is no evidence of a fault in the volume.
        }
    }

    /**
     * Whether this is the mount that the first probe saw. Also compares backing files, because a remount can change the
     * loop device.
     */
    private boolean isOwn(Mounts.Mount lowest) {
        Mounts.Mount own = first.orElse(lowest);
        first = Optional.of(own);
        return own.source().equals(lowest.source())
                || (own.file().isPresent() && own.file().equals(lowest.file()));
    }

    private String write(Use use, boolean thorough) throws HostException {
        boolean awake = use == Use.IN_USE;
        // The progress must follow even a small write, without keeping the disk awake.
        boolean quietly =
                use == Use.DOUBTFUL && disk.filter(DiskProgress::isStamped).isPresent();
        String cause = awake || quietly ? stamp(quietly, Call.within(LIMIT)) : thorough ? file.open() : "";
        if (quietly) {
            writtenAt = counter();
            idle.onWrittenQuietly(writtenAt);
        } else if (use == Use.DOUBTFUL) {
            // Without a request in flight, the replica has whatever the disk had a moment ago.
            Optional<VolumeProgress> counted = read(disk, 0).filter(any -> !waitsForDevice());
            progress = counted.or(() -> progress);
        }
        // A full volume counts as working: it needs no repair, and the standby's replica is just as full.
        boolean works = cause.isEmpty() || cause.startsWith("No space left") || cause.contains("quota exceeded");
        if (thorough && (works || ProbeFile.isAboutPath(cause))) {
            Optional<String> visible = creation.inspect();
            obstacle = visible.isEmpty() && (awake || obstacle.isPresent()) ? creation.attempt() : visible;
        }
        if (awake) {
            awakeAt = System.nanoTime();
            writtenAt = counter();
            idle.onProbed(writtenAt, awakeAt);
        }
        return works ? "" : cause;
    }

    /**
     * Writes the probe's block, and notes the progress as it is read from the disk. A file system's own count is read before
     * the write, because only the flush proves that the replica has it too.
     */
    private String stamp(boolean quietly, Call call) throws HostException {
        Optional<VolumeProgress> counted = read(disk.filter(it -> !it.isStamped()), 0);
        Reply written = file.write(progress.map(VolumeProgress::index).orElse(0L), quietly, call);
        if (written.ok()) {
            long offset = Long.parseUnsignedLong(written.result());
            Optional<VolumeProgress> stamped = read(disk.filter(DiskProgress::isStamped), offset);
            progress = counted.or(() -> stamped).or(() -> progress);
            if (stamped.isPresent()) {
                return file.keep(stamped.get().index());
            }
        }
        return written.error();
    }

    /** Empty after a read error, which the back end's own health checks report. */
    private Optional<VolumeProgress> read(Optional<DiskProgress> from, long offset) throws HostException {
        return from.isEmpty()
                ? Optional.empty()
                : Optional.of(DiskProgress.parse(from.get().ask(file.process(), offset), offset))
                        .filter(found -> found.index() > 0);
    }

    private long counter() {
        return stat().map(stat -> stat.sectors() + stat.inFlight())
                .orElseGet(() -> point.toFile().getFreeSpace() / 512);
    }
}
