package sfo.ops.linux;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.IoCounters;
import sfo.ops.volume.BlockStat;
import sfo.ops.volume.Comparison.LocalCopy;
import sfo.ops.volume.DeviceGrowth;
import sfo.ops.volume.DrbdProvider;
import sfo.ops.volume.ExistingVolumes;
import sfo.ops.volume.Growth;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.PointInTimeCopy;
import sfo.ops.volume.ResyncGate;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.disk.DeviceHealth;
import sfo.ops.volume.disk.ErrorCounters;
import sfo.ops.volume.disk.FlushSpeed;
import sfo.ops.volume.drbd.DrbdMirror;
import sfo.ops.volume.fs.FileSystemGrowth;
import sfo.ops.volume.qemu.QemuMirror;
import sfo.ops.volume.repair.RepairLog;
import sfo.ops.volume.sendreceive.SnapshotMirror;
import sfo.ops.volume.shared.SharedDisk;
import sfo.ops.volume.shared.SharedDiskSize;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeKind;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/**
 * Dispatches each call to the volume's kind of mirror: DRBD, snapshots or a shared disk if the volume specifies one,
 * otherwise the built-in mirror.
 */
public final class VolumeBackEnds implements Mirror {
    private final QemuMirror own;
    private final DrbdMirror drbd;
    private final SharedDisk shared;
    private final SnapshotMirror snapshots;

    private final VolumeGrowth growth;
    private final EngineConversion conversion;
    private final Exec exec;

    /** @param growing the directory that records unfinished growth */
    public VolumeBackEnds(
            QemuMirror own,
            DrbdMirror drbd,
            SharedDisk shared,
            SnapshotMirror snapshots,
            Path growing,
            BiFunction<String, String, Path> mountPoints,
            Exec exec) {
        this.exec = exec;

        this.growth = new VolumeGrowth(
                growing,
                own,
                (group, volume) -> backEnd(volume).growth().apply(group),
                new FileSystemGrowth(exec, this::disk, mountPoints));
        this.conversion = new EngineConversion(own.appliance(), own, drbd);
        this.own = own;
        this.drbd = drbd;
        this.shared = shared;
        this.snapshots = snapshots;
    }

    /**
     * The back end for one kind of volume.
     *
     * @param disk returns the path of the volume while it is primary, given the group's name
     */
    private record BackEnd(Mirror mirror, Function<String, Path> disk, Function<String, DeviceGrowth> growth) {}

    private BackEnd backEnd(Volume volume) {
        return switch (volume.kind()) {
            case VolumeKind.BuiltIn _ ->
                new BackEnd(own, group -> own.disk(group, volume.name()), group -> own.growth(group, volume));
            case VolumeKind.Drbd _ ->
                new BackEnd(
                        drbd,
                        group -> drbd.disk(group, volume.name()).orElseGet(() -> own.disk(group, volume.name())),
                        group -> drbd.growth(group, volume));
            case VolumeKind.SharedDisk _ ->
                new BackEnd(shared, _ -> SharedDisk.device(volume), _ -> (_, grown, _) -> SharedDiskSize.check(grown));
            case VolumeKind.BySnapshots _ ->
                new BackEnd(snapshots, group -> snapshots.path(group, volume), _ -> (_, grown, _) -> {
                    throw new HostException("volume " + grown.name() + " has no size of its own");
                });
        };
    }

    private Mirror of(Volume volume) {
        return backEnd(volume).mirror();
    }

    /** The file, device or directory that holds the volume while it is primary. */
    public Path disk(String group, Volume volume) {
        return backEnd(volume).disk().apply(group);
    }

    /** The local file or device below a volume with a block mirror. */
    public Path backing(String group, Volume volume, Call call) throws HostException {
        Volume running = running(group, volume);
        return running.drbd().isPresent()
                ? drbd.backing(group, running, call)
                : own.backing(group, running).path();
    }

    /**
     * The definition under which the volume runs on this appliance. During an engine conversion, it differs from the
     * group's definition.
     */
    private Volume running(String group, Volume volume) throws HostException {
        return conversion.pending(group, volume).orElse(volume);
    }

    @Override
    public boolean isConverting(String group, Volume volume) throws HostException {
        return conversion.pending(group, volume).isPresent();
    }

    public VolumeHealth health(String group, Volume volume) {
        return switch (volume.kind()) {
            case VolumeKind.BuiltIn _ -> own.health(group, volume);
            case VolumeKind.Subvolume(String path) -> ErrorCounters.ofSubvolume(exec, volume.name(), Path.of(path));
            case VolumeKind.Dataset(String name) -> ErrorCounters.ofDataset(exec, volume.name(), name);
            case VolumeKind.Drbd _ ->
                drbd.health(group, volume, VolumeHealth.ofDevice(exec, volume, disk(group, volume)));
            case VolumeKind.SharedDisk _ -> new DeviceHealth(exec, group, volume, disk(group, volume));
        };
    }

    /** See {@link PointInTimeCopy.Factory}. */
    public PointInTimeCopy copy(String group, Volume volume, Path scratch, Path run) {
        return volume.managedDrbd().isPresent()
                ? drbd.copy(group, volume, false, scratch, run)
                : own.copy(group, volume, false, scratch, run);
    }

    /** Like {@link #copy}, for a volume that is served here. */
    public PointInTimeCopy copyOfPrimary(String group, Volume volume, Path scratch, Path run) {
        return volume.managedDrbd().isPresent()
                ? drbd.copy(group, volume, true, scratch, run)
                : own.copy(group, volume, true, scratch, run);
    }

    /** Snapshots of a volume's blocks, if its engine takes any. */
    public Optional<Snapshots> snapshots(String group, String volume) throws HostException {
        Optional<Snapshots> managed = drbd.snapshots(group, volume);
        return managed.isPresent() ? managed : own.snapshots(group, volume);
    }

    @Override
    public Optional<OnlineVerification> verification(String group, Volume volume) throws HostException {
        Volume running = running(group, volume);
        return of(running).verification(group, running);
    }

    @Override
    public Optional<ResyncGate> resyncGate(String group, Volume volume) throws HostException {
        Volume running = running(group, volume);
        return of(running).resyncGate(group, running);
    }

    @Override
    public Optional<LocalCopy> localCopy(String group, Volume volume) throws HostException {
        Volume running = running(group, volume);
        return of(running).localCopy(group, running);
    }

    @Override
    public Adapter<Resource.PrimaryVolume> primary() {
        return new Each<>(
                own.primary(),
                resource -> resource.withVolume(running(resource.group(), resource.volume())),
                resource -> of(resource.volume()).primary(),
                (resource, call) -> conversion.beforePromotion(resource.group(), resource.volume(), call));
    }

    @Override
    public Adapter<Resource.MirroredVolume> mirrored() {
        return new Each<>(
                own.mirrored(),
                it -> new Resource.MirroredVolume(
                        it.group(), running(it.group(), it.volume()), it.claim(), it.target()),
                resource -> of(resource.volume()).mirrored(),
                (resource, call) -> {});
    }

    @FunctionalInterface
    private interface AsRunning<R> {
        R of(R resource) throws HostException;
    }

    @FunctionalInterface
    private interface Preparation<R> {
        void run(R resource, Call call) throws HostException;
    }

    /**
     * Dispatches to the adapter for the resource's kind of volume.
     *
     * @param own the built-in mirror's adapter. Its missing prerequisites are always reported, whereas those of other
     *     back ends are reported only if a volume uses them
     */
    private record Each<R extends Resource>(
            Adapter<R> own, AsRunning<R> running, Function<R, Adapter<R>> of, Preparation<R> preparation)
            implements Adapter<R> {
        @Override
        public Class<R> kind() {
            return own.kind();
        }

        @Override
        public List<Lack> lacks() {
            return own.lacks();
        }

        @Override
        public Facts inspect(R resource, Call call) throws HostException {
            R now = running.of(resource);
            return of.apply(now).inspect(now, call);
        }

        @Override
        public boolean holds(R resource, Facts facts) {
            return of.apply(resource).holds(resource, facts);
        }

        @Override
        public void warmUp(R resource) throws HostException {
            R now = running.of(resource);
            of.apply(now).warmUp(now);
        }

        @Override
        public void apply(R resource, Call call) throws HostException {
            preparation.run(resource, call);
            R now = running.of(resource);
            of.apply(now).apply(now, call);
        }

        @Override
        public void revert(R resource, Facts before, Call call) throws HostException {
            R now = running.of(resource);
            of.apply(now).revert(now, before, call);
        }
    }

    @Override
    public Call whileProgressing(String group, Volume volume, Call call) {
        Path backing = volume.shared().isPresent()
                ? SharedDisk.device(volume)
                : Path.of(volume.backing().getOrDefault(own.appliance(), ""));
        return of(volume).whileProgressing(group, volume, call).whileProgressing(() -> IoCounters.ofDevice(backing));
    }

    @Override
    public Growth growth() {
        return growth;
    }

    @Override
    public MirrorState state(String group, Volume volume, Call call) throws HostException {
        Volume running = running(group, volume);
        return of(running).state(group, running, call);
    }

    @Override
    public void create(String group, Volume volume, Call call) throws HostException {
        growth.forget(group, volume);
        if (!isConverting(group, volume)) {
            of(volume).create(group, volume, call);
        }
    }

    @Override
    public void adopt(String group, Volume volume, Call call) throws HostException {
        of(volume).adopt(group, volume, call);
    }

    @Override
    public void checkBacking(String group, Volume volume, boolean wipe, Call call) throws HostException {
        of(volume).checkBacking(group, volume, wipe, call);
    }

    @Override
    public void verifyBacking(String group, Volume volume, Call call) throws HostException {
        of(volume).verifyBacking(group, volume, call);
    }

    @Override
    public void wipeBacking(String group, Volume volume, Call call) throws HostException {
        of(volume).wipeBacking(group, volume, call);
    }

    @Override
    public DrbdProvider drbdProvider() throws HostException {
        return drbd.drbdProvider();
    }

    @Override
    public ExistingVolumes existing() {
        return own.existing();
    }

    @Override
    public ExistingVolumes existing(Volume volume) {
        return volume.managedDrbd().isPresent() ? drbd.existingOn(own.existing()) : own.existing();
    }

    @Override
    public ExistingData inspectExisting(String group, String volume, Path device, Claim claim, Call call)
            throws HostException {
        return (drbd.isKeeping(group, volume) ? drbd.existingOn(own.existing()) : own.existing())
                .inspect(group, volume, device, claim, call);
    }

    @Override
    public void checkRecoverable(String group, Volume volume, Call call) throws HostException {
        of(volume).checkRecoverable(group, volume, call);
    }

    @Override
    public void recover(String group, Volume volume, Call call) throws HostException {
        of(volume).recover(group, volume, call);
    }

    @Override
    public void format(String group, Volume volume, Call call) throws HostException {
        Volume running = running(group, volume);
        of(running).format(group, running, call);
    }

    @Override
    public void destroy(String group, Volume volume, Call call) throws HostException {
        Volume running = running(group, volume);
        Optional<LocalCopy> copy = localCopy(group, volume);
        of(running).destroy(group, running, call);
        if (copy.isPresent()) {
            new RepairLog(copy.get()).forget();
        }
        growth.forget(group, volume);
    }

    @Override
    public Target openTarget(String group, Volume volume, Claim claim, boolean equal, Call call) throws HostException {
        conversion.beforeReplication(group, volume, call);
        Volume running = running(group, volume);
        return of(running).openTarget(group, running, claim, equal, call);
    }

    @Override
    public void targetBegins(String group, Volume volume, Claim claim, Target target, Call call) throws HostException {
        Volume running = running(group, volume);
        of(running).targetBegins(group, running, claim, target, call);
    }

    @Override
    public void targetSynced(String group, Volume volume, Claim claim, String link, Call call) throws HostException {
        Volume running = running(group, volume);
        of(running).targetSynced(group, running, claim, link, call);
    }

    @Override
    public void distrustReplica(String group, Volume volume, boolean ahead, Call call) throws HostException {
        Volume running = running(group, volume);
        of(running).distrustReplica(group, running, ahead, call);
    }

    @Override
    public void closeTarget(String group, Volume volume, boolean inOrder, Call call) throws HostException {
        Volume running = running(group, volume);
        of(running).closeTarget(group, running, inOrder, call);
    }

    @Override
    public void connect(
            String group, Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException {
        Volume running = running(group, volume);
        of(running).connect(group, running, claim, target, equal, other, call);
    }

    @Override
    public void serves(String group, Volume volume, Call call) throws HostException {
        Volume running = running(group, volume);
        of(running).serves(group, running, call);
    }

    @Override
    public void endLink(String group, Volume volume, String link, Optional<WhilePaused> first, Call call)
            throws HostException {
        Volume running = running(group, volume);
        of(running).endLink(group, running, link, first, call);
    }

    @Override
    public void holdAfterLinkLoss(String group, Volume volume, boolean hold) throws HostException {
        Volume running = running(group, volume);
        of(running).holdAfterLinkLoss(group, running, hold);
    }

    @Override
    public void holdUntilReleased(String group, Volume volume, boolean hold) throws HostException {
        Volume running = running(group, volume);
        of(running).holdUntilReleased(group, running, hold);
    }

    @Override
    public void releaseWrites(String group, Volume volume, String link, boolean discardable, Call call)
            throws HostException {
        Volume running = running(group, volume);
        of(running).releaseWrites(group, running, link, discardable, call);
    }

    @Override
    public Found reach(String group, Volume volume, Call call) throws HostException {
        Volume running = running(group, volume);
        return of(running).reach(group, running, call);
    }

    @Override
    public List<Reason> findings(String group, Volume volume, Call call) throws HostException {
        Volume running = running(group, volume);
        return Stream.of(
                        of(running).findings(group, running, call),
                        conversion.findings(group, volume),
                        snapshots.poolFindings(group, volume, call),
                        growth.findings(group, volume))
                .flatMap(List::stream)
                .toList();
    }

    /** The devices or files that hold this appliance's copy of a block-level volume. */
    List<Path> localDisks(String group, Volume volume, String self) throws HostException {
        if (volume.kind() instanceof VolumeKind.BuiltIn) {
            return health(group, volume).disk().stream().toList();
        }
        if (volume.managedDrbd().isPresent()) {
            return volume.managedDrbd().map(drbd -> drbd.devices().get(self)).map(Path::of).stream()
                    .toList();
        }
        Path device = disk(group, volume);
        return volume.drbd().isEmpty()
                ? List.of(device)
                : BlockStat.directory(device).stream()
                        .flatMap(drbd -> FlushSpeed.below(drbd).stream())
                        .map(lower -> Path.of("/dev/" + lower.getFileName()))
                        .toList();
    }

    @Override
    public void disconnect(String group, Volume volume, Call call) throws HostException {
        Volume running = running(group, volume);
        of(running).disconnect(group, running, call);
    }

    @Override
    public void shutDown(String group, Volume volume, Call call) throws HostException {
        Volume running = running(group, volume);
        of(running).shutDown(group, running, call);
    }

    @Override
    public void distrust(String group, Volume volume, Call call) throws HostException {
        Volume running = running(group, volume);
        of(running).distrust(group, running, call);
    }

    @Override
    public List<Long> sums(String group, Volume volume, long first, int count, Call call) throws HostException {
        Volume running = running(group, volume);
        return of(running).sums(group, running, first, count, call);
    }

    @Override
    public void watch(BiConsumer<String, String> listener) {
        List.of(own, drbd, shared, snapshots).forEach(each -> each.watch(listener));
    }
}
