package sfo.ops.volume.qemu;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.IoCounters;
import sfo.ops.exec.Tools;
import sfo.ops.volume.Backing;
import sfo.ops.volume.ExistingVolumes;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.MirroredAdapter;
import sfo.ops.volume.SnapshotImages;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.StorageNetwork;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.guard.BackingFindings;
import sfo.ops.volume.qemu.daemon.FuseExport;
import sfo.ops.volume.qemu.rules.PrimaryRules;
import sfo.ops.volume.qemu.rules.ResyncRules;
import sfo.ops.volume.qemu.rules.SecondaryRules;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.ops.volume.state.MarkerFile;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.OtherCopies;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource;

/**
 * The built-in mirror, based on qemu-storage-daemon. The data path runs entirely outside the agent. Each volume has a
 * core daemon (backing storage, export, mirror job, change tracking) and, on the primary, a {@link FrontEnd}.
 */
public final class QemuMirror implements Mirror, AutoCloseable {
    static final Duration TICK = Duration.ofSeconds(1);
    /** A daemon that takes longer to answer is reported as failed. */
    private static final Duration ANSWER = Duration.ofSeconds(10);
    /** A Unix socket's path is limited to 108 bytes, including the terminator. */
    private static final int LONGEST_SOCKET = 107;

    private final String appliance;
    private final Path data;
    private final StorageNetwork network;
    private final Exec exec;
    private final Zfs zfs;
    private final QemuVolumes sides;
    private final FuseExport fuse;
    private final KeyRenewal renewal;

    /**
     * Adopts the running daemons, and probes them every second.
     *
     * @param appliance this appliance's name, for {@link Volume#backing()}
     * @param data the directory for mirror records and default backing files
     * @param run the directory for sockets and pid files; it must stay the same across agent restarts
     */
    public QemuMirror(String appliance, Path data, Path run, StorageNetwork network, Exec exec) {
        this(appliance, data, run, network, exec, new Zfs(exec, List.of()), TICK);
    }

    /** @param tick the polling interval for changes that cause no event */
    QemuMirror(String appliance, Path data, Path run, StorageNetwork network, Exec exec, Zfs zfs, Duration tick) {
        this.appliance = appliance;
        this.data = data;
        this.network = network;
        this.exec = exec;
        this.zfs = zfs;
        this.fuse = new FuseExport(exec);
        this.sides = new QemuVolumes(this, data, run, network, tick);
        this.renewal = new KeyRenewal(this);
        sides.afterProbe(QemuVolume::updateErrorHold);
        sides.afterProbe(QemuHealth::endRepeatedRead);
        sides.afterProbe(this::recordErrors);
        sides.afterProbe(QemuVolume::checkAdoptedExport);
        sides.afterProbe(renewal::apply);
        sides.afterProbe(this::watchOlderCopy);
        sides.afterProbe(this::protectBacking);
    }

    public String appliance() {
        return appliance;
    }

    /** The directory of the mirror records, with a subdirectory for each group. */
    public Path records() {
        return sides.records();
    }

    /** The volume's record; empty unless it uses the built-in mirror. */
    public Optional<MirrorRecord> record(String group, String volume) throws HostException {
        return Files.exists(records().resolve(group).resolve(volume + ".json"))
                ? side(group, volume).record()
                : Optional.empty();
    }

    /** The missing prerequisites of the kernel's NBD client. Without it, volumes are served through FUSE. */
    public static List<Lack> nbdLacks() {
        return Tools.lacks(Map.of("modprobe", "kmod"), false, "nbd");
    }

    /** The file or device that exposes the volume while it is primary here. */
    public Path disk(String group, String volume) {
        return side(group, volume).front.disk();
    }

    /** Block-level snapshots of a volume; empty unless it uses the built-in mirror. */
    public Optional<Snapshots> snapshots(String group, String volume) throws HostException {
        QemuVolume side = side(group, volume);
        return side.record()
                .map(MirrorRecord::volume)
                .map(it -> new SnapshotImages(
                        group, it, keptFolder(group, it), new QemuImageSource(exec, side, backing(group, it))));
    }

    @Override
    public Adapter<Resource.PrimaryVolume> primary() {
        return new PrimaryAdapter(this);
    }

    @Override
    public Adapter<Resource.MirroredVolume> mirrored() {
        return new MirroredAdapter(
                this,
                this::mirrorsTo,
                () -> Tools.lacks(Map.of("qemu-storage-daemon", "qemu-system-common", "nft", "nftables"), true),
                false);
    }

    private Optional<Target> mirrorsTo(String group, Volume volume, Call call) throws HostException {
        QemuVolume side = side(group, volume.name());
        side.lock.lock();
        try {
            side.examine(call);
            return side.record()
                    .filter(record -> record.role() == Role.PRIMARY && record.sync() == Sync.REPLICATING)
                    .flatMap(MirrorRecord::target);
        } finally {
            side.lock.unlock();
        }
    }

    @Override
    public MirrorState state(String group, Volume volume, Call call) throws HostException {
        QemuVolume side = side(group, volume.name());
        side.lock.lock();
        try {
            String trouble = "";
            try {
                side.examine(call.atMost(ANSWER));
            } catch (HostException e) {
                trouble = String.valueOf(e.getMessage());
            }
            MirrorState state = withBacking(QemuStates.of(side, volume, trouble, call), side, volume, call);
            Sync recorded = side.record().map(MirrorRecord::sync).orElse(Sync.NEW);
            return withKept(withCopies(state, side, volume, trouble.isEmpty(), call), side, volume)
                    .withHold(side.vote.state(state.role(), recorded));
        } finally {
            side.lock.unlock();
        }
    }

    /**
     * Adds the backing's faults to the state. A running primary, or a volume with unreplicated writes, is not reported
     * as FAILED, because peers must still learn of its role or its writes.
     */
    private MirrorState withBacking(MirrorState state, QemuVolume side, Volume volume, Call call) throws HostException {
        if (side.record().isEmpty()) {
            return state;
        }
        Optional<String> fault = guard(side, volume).fault(call);
        if (fault.isEmpty()) {
            return withChanges(state, side, volume, call);
        }
        if (!side.coreDaemon.running()) {
            side.protection.device.release(call); // Unlock the disk, so that it can be removed or erased.
        }
        return state.role() == Role.PRIMARY || state.sync() == Sync.SOLO
                ? state.explainedToo(fault.get())
                : side.needRecord().state(state.role(), Sync.FAILED, 0, fault.get());
    }

    private MirrorState withChanges(MirrorState state, QemuVolume side, Volume volume, Call call) throws HostException {
        MirrorState described = state;
        try {
            side.protection.refresh(backing(side.group, volume), call);
        } catch (HostException e) {
            described = state.explainedToo(String.valueOf(e.getMessage()));
        }
        return side.protection.isChanged() ? BackingFindings.changed(side.needRecord(), described) : described;
    }

    /**
     * Starts any missing protection of the backing, even if an earlier release started the daemon. Also reports changes
     * to the backing that bypassed the mirror.
     */
    private void protectBacking(QemuVolume side) throws HostException {
        Optional<Volume> volume = side.record().map(MirrorRecord::volume);
        if (volume.isPresent()) {
            Backing backing = backing(side.group, volume.get());
            if (side.protection.needsRefresh(backing)
                    && guard(side, volume.get()).isOpenByDaemon()) {
                side.protection.refresh(backing, Call.within(ANSWER));
            }
            if (side.protection.announceChange(backing)) {
                sides.tell(side);
            }
        }
    }

    private MirrorState withCopies(MirrorState state, QemuVolume side, Volume volume, boolean answers, Call call)
            throws HostException {
        Optional<MirrorRecord> record = side.record();
        if (record.isEmpty()) {
            return state;
        }
        if (state.sync() != Sync.INCONSISTENT) {
            return state.withCopies(
                    new OtherCopies(QemuHealth.isPeerComplete(side, record.get(), state), false, List.of()));
        }
        OlderCopy older = older(side, volume);
        boolean exists = answers && older.exists(call);
        return record.get().base().isEmpty() && !exists
                ? state
                : state.explainedToo(older.describe(exists)).withCopies(new OtherCopies(false, exists, List.of()));
    }

    OlderCopy older(QemuVolume side, Volume volume) {
        return new OlderCopy(exec, side, backing(side.group, volume), keptFolder(side.group, volume));
    }

    /**
     * Stores the pending disk errors. The probe has emptied the daemon's log, so the next agent would not find them
     * there.
     */
    private void recordErrors(QemuVolume side) throws HostException {
        if (side.failedRequests.hasPending() && side.record().isPresent()) {
            new QemuHealth(this, side, side.needRecord().volume()).collectErrors(Call.within(ANSWER));
        }
    }

    private void watchOlderCopy(QemuVolume side) throws HostException {
        Optional<MirrorRecord> record = side.record().filter(now -> now.sync() == Sync.INCONSISTENT);
        if (record.isPresent()) {
            older(side, record.get().volume()).dropIfShortOfSpace(Call.within(ANSWER));
        }
    }

    Reservation reservation(QemuVolume side, Volume volume) {
        return new Reservation(
                exec, backing(side.group, volume), records().resolve(side.group).resolve(side.name + ".reserved"));
    }

    public VolumeHealth health(String group, Volume volume) {
        return new QemuHealth(this, side(group, volume.name()), volume);
    }

    private MirrorState withKept(MirrorState state, QemuVolume side, Volume volume) {
        Optional<String> progress = Optional.ofNullable(side.kept()).flatMap(SplitBrainCopy::progress);
        if (progress.isPresent()) {
            return state.explained(progress.get());
        }
        try {
            return SplitBrainCopy.listed(state, keptFolder(state.group(), volume));
        } catch (HostException e) {
            return state.explainedToo(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public void create(String group, Volume volume, Call call) throws HostException {
        with(group, volume.name(), side -> {
            needCreatable(side, volume, call);
            new Provisioning(this, side, volume).create(call);
        });
    }

    private void needCreatable(QemuVolume side, Volume volume, Call call) throws HostException {
        if (side.record().isEmpty() && volume.hasPool()) {
            zfs.refuseTaken(volume.pool(side.group), "", call);
        }
        needFrontEnd(volume.hasPool());
    }

    void needFrontEnd(boolean pool) throws HostException {
        Optional<Lack> lack = fuseLack(pool);
        if (lack.isPresent()) {
            throw new HostException("this appliance lacks " + lack.get().what() + ": "
                    + lack.get().mend());
        }
    }

    /** Measures progress by the daemon's I/O, because the disk below a backing file has other users too. */
    @Override
    public Call whileProgressing(String group, Volume volume, Call call) {
        return call.whileProgressing(() -> side(group, volume.name()).coreDaemon.pid().stream()
                .map(IoCounters::ofProcess)
                .sum());
    }

    @Override
    public ExistingVolumes existing() {
        return new QemuExistingVolumes(this, zfs, Path.of("/etc/fstab"));
    }

    @Override
    public void checkBacking(String group, Volume volume, boolean wipe, Call call) throws HostException {
        with(group, volume.name(), side -> {
            needCreatable(side, volume, call);
            new Provisioning(this, side, volume).check(wipe, call);
        });
    }

    @Override
    public void verifyBacking(String group, Volume volume, Call call) throws HostException {
        with(group, volume.name(), side -> guard(side, volume).verify(call));
    }

    @Override
    public void wipeBacking(String group, Volume volume, Call call) throws HostException {
        with(group, volume.name(), side -> new Provisioning(this, side, volume).wipe(call));
    }

    @Override
    public void checkRecoverable(String group, Volume volume, Call call) throws HostException {
        with(group, volume.name(), side -> new Provisioning(this, side, volume).checkRecoverable(call));
    }

    @Override
    public void recover(String group, Volume volume, Call call) throws HostException {
        with(group, volume.name(), side -> new Provisioning(this, side, volume).recover(call));
    }

    @Override
    public List<Reason> findings(String group, Volume volume, Call call) throws HostException {
        Optional<Reason> lacking = fuseLack(true)
                .filter(lack -> volume.hasPool())
                .map(lack -> ReasonCode.ADAPTER_LACKS.blocks(appliance + " lacks " + lack.what(), lack.mend()));
        QemuVolume side = side(group, volume.name());
        List<Reason> reasons = new ArrayList<>();
        lacking.ifPresent(reasons::add);
        renewal.finding(side, appliance).ifPresent(reasons::add);
        reservation(side, volume).finding(appliance, call).ifPresent(reasons::add);
        Optional<MirrorRecord> record = side.record();
        if (record.isPresent()) {
            Backing backing = backing(group, volume);
            reasons.addAll(side.protection.findings(record.get(), appliance, backing));
            if (record.get().role() == Role.PRIMARY
                    && side.coreDaemon.running()
                    && !guard(side, volume).isOpenByDaemon()) {
                reasons.add(BackingFindings.replaced(record.get(), appliance, backing.path()));
            }
        }
        return reasons;
    }

    /**
     * Reports a missing prerequisite if QEMU lacks FUSE exports and the volume needs them. A ZFS pool always needs
     * FUSE. Other volumes need it only if the kernel's NBD client cannot be used.
     */
    Optional<Lack> fuseLack(boolean pool) {
        return fuse.lack()
                .filter(lack -> pool || !network.kernelNbd() || !nbdLacks().isEmpty());
    }

    /** The marker that keeps the backing from being formatted or deleted. */
    MarkerFile keepMarker(QemuVolume side) {
        return new MarkerFile(
                records().resolve(side.group).resolve(side.name + ".keep"),
                "The agent did not create this volume's data.");
    }

    BackingGuard guard(QemuVolume side, Volume volume) {
        return new BackingGuard(
                exec,
                side,
                backing(side.group, volume),
                records().resolve(side.group).resolve(side.name + ".identity"));
    }

    @Override
    public void format(String group, Volume volume, Call call) throws HostException {
        with(group, volume.name(), side -> {
            if (side.needRecord().role() != Role.PRIMARY || !side.front.running()) {
                throw new HostException("volume " + volume.name()
                        + " is not primary on this appliance; only a primary volume can be formatted");
            }
            if (keepMarker(side).isSet()) {
                throw new HostException(backing(group, volume).path() + " holds existing data and is never formatted;"
                        + " to finish the interrupted creation, repeat the command with --keep-data");
            }
            Path point = side.folder().resolve("format");
            if (volume.fileSystem() == Volume.FileSystem.ZFS) {
                zfs.format(side.front.disk(), volume.pool(group), point.resolve(volume.name()), call);
            } else {
                Backing backing = backing(group, volume);
                boolean zeroed = !backing.isDevice() && !backing.hasData();
                FileSystems.make(exec, side.front.disk(), volume.fileSystem(), point, zeroed, call);
            }
            guard(side, volume).record(call);
        });
    }

    @Override
    public void destroy(String group, Volume volume, Call call) throws HostException {
        with(group, volume.name(), side -> {
            Optional<MirrorRecord> record = side.record();
            if (record.isEmpty()) {
                return;
            }
            if (record.get().role() == Role.PRIMARY && (side.coreDaemon.running() || side.front.running())) {
                throw new HostException("volume " + volume.name() + " of group " + group
                        + " is primary on this appliance; release it first (sfo group destroy " + group + ")");
            }
            BackingGuard guard = guard(side, volume);
            boolean ours = !keepMarker(side).isSet() && guard.fault(call).isEmpty();
            side.front.end(call);
            side.protection.end(call);
            side.coreDaemon.end(call);
            instant().mend(side);
            older(side, volume).drop(call);
            reservation(side, volume).forget();
            if (ours) {
                backing(group, volume).remove();
            }
            side.cleanShutdown.consume(record.get());
            side.forget();
            guard.forget();
            side.vote.set(false);
            keepMarker(side).clear();
            try {
                side.clear();
            } catch (IOException e) {
                throw new HostException("cannot remove " + side.folder() + ": " + e.getMessage(), e);
            }
        });
    }

    @Override
    public Target openTarget(String group, Volume volume, Claim claim, boolean equal, Call call) throws HostException {
        Target[] made = new Target[1];
        with(
                group,
                volume.name(),
                side -> made[0] = Secondary.open(this, side, side.neverShrunk(volume), claim, equal, call));
        return made[0];
    }

    @Override
    public void targetBegins(String group, Volume volume, Claim claim, Target target, Call call) throws HostException {
        instant().begin(side(group, volume.name()), call);
        with(group, volume.name(), side -> {
            Sync before = side.needRecord().sync();
            side.examine(call);
            side.execute(SecondaryRules.begin(side.facts(), claim, target), call);
            if (side.errors.has(backing(group, volume).path(), DiskErrors.Failure.READ)) {
                // Keep no older copy on a disk with read errors. Saving an unreadable block would fail the write that
                // repairs it.
                older(side, volume).drop(call);
                return;
            }
            // A SOLO volume needs no older copy, because its diverged writes are already in a split-brain copy.
            older(side, volume)
                    .begin(!List.of(Sync.NEW, Sync.INCONSISTENT, Sync.SOLO).contains(before), call);
        });
    }

    @Override
    public void targetSynced(String group, Volume volume, Claim claim, String link, Call call) throws HostException {
        with(group, volume.name(), side -> {
            boolean resyncing = side.needRecord().sync() == Sync.INCONSISTENT;
            side.examine(call);
            side.execute(SecondaryRules.confirm(side.facts(), claim, link), call);
            if (resyncing) {
                side.alive(RecordStamps.now());
                side.errors.onResynced(backing(group, volume).path());
            }
            older(side, volume).drop(call);
            guard(side, volume).record(call);
        });
    }

    @Override
    public void closeTarget(String group, Volume volume, boolean inOrder, Call call) throws HostException {
        with(
                group,
                volume.name(),
                side -> side.execute(SecondaryRules.close(side.facts(), inOrder, side.protection.isUnchanged()), call));
    }

    @Override
    public void distrustReplica(String group, Volume volume, boolean ahead, Call call) throws HostException {
        with(group, volume.name(), side -> {
            side.examine(call);
            side.execute(SecondaryRules.distrust(side.facts(), ahead), call);
        });
    }

    @Override
    public void connect(
            String group, Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException {
        with(
                group,
                volume.name(),
                side -> Primary.connect(
                        this,
                        side,
                        new ResyncRules.Request(side.neverShrunk(volume), claim, target, equal),
                        other,
                        call));
    }

    @Override
    public void serves(String group, Volume volume, Call call) throws HostException {
        with(group, volume.name(), side -> side.save(side.needRecord().served()));
    }

    @Override
    public void holdAfterLinkLoss(String group, Volume volume, boolean hold) throws HostException {
        with(group, volume.name(), side -> {
            side.hold.set(hold);
            side.errorHold.want(hold);
            side.updateErrorHold();
        });
    }

    @Override
    public void disconnect(String group, Volume volume, Call call) throws HostException {
        with(group, volume.name(), side -> {
            side.vote.awaitRelease();
            Primary.disconnect(side, false, call);
        });
    }

    @Override
    public void endLink(String group, Volume volume, String link, Optional<WhilePaused> first, Call call)
            throws HostException {
        with(group, volume.name(), side -> Primary.endLink(this, side, link, first, call));
    }

    @Override
    public void disconnectUnused(String group, Volume volume, Call call) throws HostException {
        with(group, volume.name(), side -> Primary.disconnect(side, true, call));
    }

    @Override
    public void holdUntilReleased(String group, Volume volume, boolean hold) throws HostException {
        with(group, volume.name(), side -> side.vote.set(hold && side.record().isPresent()));
    }

    @Override
    public void releaseWrites(String group, Volume volume, String link, boolean discardable, Call call)
            throws HostException {
        with(group, volume.name(), side -> {
            side.examine(call);
            side.execute(PrimaryRules.release(side.facts(), link, side.vote.isLost(), discardable), call);
        });
    }

    @Override
    public void shutDown(String group, Volume volume, Call call) throws HostException {
        with(group, volume.name(), side -> side.cleanShutdown.record(backing(group, volume), call));
    }

    @Override
    public void distrust(String group, Volume volume, Call call) throws HostException {
        with(group, volume.name(), side -> {
            if (side.needRecord().role() == Role.PRIMARY && side.coreDaemon.running()) {
                Primary.stopWaiting(side, call);
                side.retries.reset();
                for (String bitmap : side.core.bitmaps(call).keySet()) {
                    side.core.dropBitmap(bitmap, call);
                }
            }
        });
    }

    @Override
    public List<Long> sums(String group, Volume volume, long first, int count, Call call) throws HostException {
        return Differences.sums(backing(group, volume), side(group, volume.name()).errors, first, count, call);
    }

    @Override
    public Optional<LocalCopy> localCopy(String group, Volume volume) throws HostException {
        if (record(group, volume.name()).isEmpty()) {
            return Optional.empty();
        }
        QemuVolume side = side(group, volume.name());
        return Optional.of(new LocalCopy(backing(group, volume), side.front.disk(), side.frozen, side.file));
    }

    @Override
    public void watch(BiConsumer<String, String> listener) {
        sides.watch(listener);
    }

    /** Stops monitoring. The daemons keep running. */
    @Override
    public void close() {
        sides.close();
    }

    /** The process IDs of the group's running storage daemons. */
    public List<Long> daemons(String group) {
        return sides.of(group)
                .flatMap(side -> Stream.of(side.coreDaemon, side.front.daemon))
                .flatMap(daemon -> daemon.pid().stream().boxed())
                .toList();
    }

    /** Runs the work with the volume locked. */
    void with(String group, String volume, QemuVolumes.Work work) throws HostException {
        sides.with(group, volume, work);
    }

    QemuVolume side(String group, String volume) {
        return sides.of(group, volume);
    }

    GroupConsistency instant() {
        return sides.instant();
    }

    /** Starts the core daemon. A running daemon is restarted only if the volume has grown and is not in use. */
    void startCore(QemuVolume side, Volume volume, Call call) throws HostException {
        if (side.folder().resolve("front.qmp").toString().length() > LONGEST_SOCKET) {
            throw new HostException(
                    "the path of " + side.folder() + " is too long to contain a Unix socket; expected at most "
                            + (LONGEST_SOCKET - 10) + " characters: choose a shorter run directory");
        }
        Volume sized = side.neverShrunk(volume);
        if (side.coreDaemon.running() && side.core.bytes(call) < sized.bytes() && !side.core.servesFront(call)) {
            side.coreDaemon.end(call);
        }
        Backing backing = backing(side.group, sized);
        boolean reserved = reservation(side, sized).isHeld();
        Map<String, String> environment = side.errorHold.environment(CoreDaemon.NODE, backing.path(), sized.bytes());
        side.protection.open(
                backing, call, () -> side.coreDaemon.start(CoreDaemon.arguments(backing, reserved), environment, call));
    }

    String address() {
        return network.address();
    }

    Exec exec() {
        return exec;
    }

    public Backing backing(String group, Volume volume) {
        String given = volume.backing().getOrDefault(appliance, "");
        Path path = given.isEmpty() ? images(group).resolve(volume.name() + ".img") : Path.of(given);
        return new Backing(path, volume);
    }

    boolean hasDefaultBacking(Volume volume) {
        return volume.backing().getOrDefault(appliance, "").isEmpty();
    }

    private Path images(String group) {
        return data.resolve("volumes").resolve(group);
    }

    /**
     * The directory for copies of a volume. It is beside the backing file if there is one, so that copies can be
     * clones.
     */
    public Path keptFolder(String group, Volume volume) {
        Backing backing = backing(group, volume);
        Path folder = backing.path().toAbsolutePath().getParent();
        return backing.isDevice() || folder == null ? images(group) : folder;
    }
}
