package sfo.ops.linux;

import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.volume.DeviceGrowth;
import sfo.ops.volume.DrbdProvider;
import sfo.ops.volume.ExistingVolumes;
import sfo.ops.volume.Growth;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.drbd.DrbdGrowth;
import sfo.ops.volume.drbd.DrbdMirror;
import sfo.ops.volume.fs.FileSystemGrowth;
import sfo.ops.volume.qemu.QemuGrowth;
import sfo.ops.volume.qemu.QemuMirror;
import sfo.ops.volume.shared.SharedDisk;
import sfo.ops.volume.shared.SharedDiskSize;
import sfo.ops.volume.snapshot.SnapshotMirror;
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

    private final QemuGrowth ownGrowth;
    private final VolumeGrowth growth;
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
        this.ownGrowth = new QemuGrowth(own);
        this.growth = new VolumeGrowth(
                growing,
                ownGrowth,
                volume -> backEnd(volume).growth(),
                new FileSystemGrowth(exec, this::disk, mountPoints));
        this.own = own;
        this.drbd = drbd;
        this.shared = shared;
        this.snapshots = snapshots;
    }

    /** A kind's back end, and where it presents a primary volume of a group. */
    private record BackEnd(Mirror mirror, Function<String, Path> disk, DeviceGrowth growth) {}

    private BackEnd backEnd(Volume volume) {
        return volume.kind().accept(new VolumeKind.Visitor<>() {
            @Override
            public BackEnd builtIn(VolumeKind.BuiltIn kind) {
                return new BackEnd(own, group -> own.disk(group, volume.name()), ownGrowth);
            }

            @Override
            public BackEnd drbd(VolumeKind.Drbd kind) {
                return new BackEnd(
                        drbd,
                        group -> drbd.disk(group, volume.name()).orElseGet(() -> own.disk(group, volume.name())),
                        new DrbdGrowth(drbd, exec));
            }

            @Override
            public BackEnd sharedDisk(VolumeKind.SharedDisk kind) {
                return new BackEnd(
                        shared,
                        group -> SharedDisk.device(volume),
                        (group, grown, call) -> SharedDiskSize.check(grown));
            }

            @Override
            public BackEnd subvolume(VolumeKind.Subvolume kind) {
                return bySnapshots();
            }

            @Override
            public BackEnd dataset(VolumeKind.Dataset kind) {
                return bySnapshots();
            }

            private BackEnd bySnapshots() {
                return new BackEnd(snapshots, group -> snapshots.path(group, volume), (group, grown, call) -> {
                    throw new HostException("volume " + grown.name() + " has no size of its own");
                });
            }
        });
    }

    private Mirror of(Volume volume) {
        return backEnd(volume).mirror();
    }

    /** The file, device or directory that holds the volume while it is primary. */
    public Path disk(String group, Volume volume) {
        return backEnd(volume).disk().apply(group);
    }

    public VolumeHealth health(String group, Volume volume) {
        if (volume.kind() instanceof VolumeKind.BuiltIn) {
            return own.health(group, volume);
        }
        return volume.bySnapshots() ? VolumeHealth.NONE : VolumeHealth.ofDevice(exec, volume, disk(group, volume));
    }

    @Override
    public Adapter<Resource.PrimaryVolume> primary() {
        return new Each<>(own.primary(), resource -> of(resource.volume()).primary());
    }

    @Override
    public Adapter<Resource.MirroredVolume> mirrored() {
        return new Each<>(own.mirrored(), resource -> of(resource.volume()).mirrored());
    }

    /**
     * The adapter of the volume that a resource is about.
     *
     * @param own what it lacks is said of all; of other kinds it is said where a volume needs them
     */
    private record Each<R extends Resource>(Adapter<R> own, Function<R, Adapter<R>> of) implements Adapter<R> {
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
            return of.apply(resource).inspect(resource, call);
        }

        @Override
        public boolean holds(R resource, Facts facts) {
            return of.apply(resource).holds(resource, facts);
        }

        @Override
        public void apply(R resource, Call call) throws HostException {
            of.apply(resource).apply(resource, call);
        }

        @Override
        public void revert(R resource, Facts before, Call call) throws HostException {
            of.apply(resource).revert(resource, before, call);
        }
    }

    @Override
    public Growth growth() {
        return growth;
    }

    @Override
    public MirrorState state(String group, Volume volume, Call call) throws HostException {
        return of(volume).state(group, volume, call);
    }

    @Override
    public void create(String group, Volume volume, Call call) throws HostException {
        growth.forget(group, volume);
        of(volume).create(group, volume, call);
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
    public void checkRecoverable(String group, Volume volume, Call call) throws HostException {
        of(volume).checkRecoverable(group, volume, call);
    }

    @Override
    public void recover(String group, Volume volume, Call call) throws HostException {
        of(volume).recover(group, volume, call);
    }

    @Override
    public void format(String group, Volume volume, Call call) throws HostException {
        of(volume).format(group, volume, call);
    }

    @Override
    public void destroy(String group, Volume volume, Call call) throws HostException {
        of(volume).destroy(group, volume, call);
        growth.forget(group, volume);
    }

    @Override
    public Target openTarget(String group, Volume volume, Claim claim, boolean equal, Call call) throws HostException {
        return of(volume).openTarget(group, volume, claim, equal, call);
    }

    @Override
    public void targetBegins(String group, Volume volume, Claim claim, Target target, Call call) throws HostException {
        of(volume).targetBegins(group, volume, claim, target, call);
    }

    @Override
    public void targetSynced(String group, Volume volume, Claim claim, String link, Call call) throws HostException {
        of(volume).targetSynced(group, volume, claim, link, call);
    }

    @Override
    public void closeTarget(String group, Volume volume, boolean inOrder, Call call) throws HostException {
        of(volume).closeTarget(group, volume, inOrder, call);
    }

    @Override
    public void connect(
            String group, Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException {
        of(volume).connect(group, volume, claim, target, equal, other, call);
    }

    @Override
    public void serves(String group, Volume volume, Call call) throws HostException {
        of(volume).serves(group, volume, call);
    }

    @Override
    public void holdAfterLinkLoss(String group, Volume volume, boolean hold) throws HostException {
        of(volume).holdAfterLinkLoss(group, volume, hold);
    }

    @Override
    public void holdUntilReleased(String group, Volume volume, boolean hold) throws HostException {
        of(volume).holdUntilReleased(group, volume, hold);
    }

    @Override
    public void releaseWrites(String group, Volume volume, String link, boolean discardable, Call call)
            throws HostException {
        of(volume).releaseWrites(group, volume, link, discardable, call);
    }

    @Override
    public Found reach(String group, Volume volume, Call call) throws HostException {
        return of(volume).reach(group, volume, call);
    }

    @Override
    public List<Reason> findings(String group, Volume volume, Call call) throws HostException {
        return Stream.of(
                        of(volume).findings(group, volume, call),
                        snapshots.poolFindings(group, volume, call),
                        growth.findings(group, volume))
                .flatMap(List::stream)
                .toList();
    }

    @Override
    public void disconnect(String group, Volume volume, Call call) throws HostException {
        of(volume).disconnect(group, volume, call);
    }

    @Override
    public void shutDown(String group, Volume volume, Call call) throws HostException {
        of(volume).shutDown(group, volume, call);
    }

    @Override
    public void distrust(String group, Volume volume, Call call) throws HostException {
        of(volume).distrust(group, volume, call);
    }

    @Override
    public List<Long> sums(String group, Volume volume, long first, int count, Call call) throws HostException {
        return of(volume).sums(group, volume, first, count, call);
    }

    @Override
    public void watch(BiConsumer<String, String> listener) {
        List.of(own, drbd, shared, snapshots).forEach(each -> each.watch(listener));
    }
}
