package sfo.ops.volume.qemu;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Suspension;
import sfo.ops.exec.Tools;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Comparison.LocalCopy;
import sfo.ops.volume.DeviceGrowth;
import sfo.ops.volume.DiskProbe;
import sfo.ops.volume.ExistingVolumes;
import sfo.ops.volume.Growth;
import sfo.ops.volume.MirroredAdapter;
import sfo.ops.volume.PointInTimeCopy;
import sfo.ops.volume.StorageNetwork;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.engine.EngineMirror;
import sfo.ops.volume.engine.SplitBrainCopies;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.qemu.commands.BackingProtection;
import sfo.ops.volume.qemu.commands.OlderCopy;
import sfo.ops.volume.qemu.commands.QemuHost;
import sfo.ops.volume.qemu.commands.QemuLink;
import sfo.ops.volume.qemu.commands.Records;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.DaemonKeys;
import sfo.ops.volume.qemu.daemon.ErrorHold;
import sfo.ops.volume.qemu.daemon.FailedRequests;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.FrontEndNeeds;
import sfo.ops.volume.qemu.daemon.MirrorJobs;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.ops.volume.qemu.facts.Backings;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.facts.StallWatch;
import sfo.ops.volume.qemu.facts.VoteHold;
import sfo.ops.volume.qemu.facts.WriteHold;
import sfo.ops.volume.qemu.provisioning.Provisioning;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource;

/**
 * The built-in mirror, based on qemu-storage-daemon. The data path runs entirely outside the agent. Each volume has a
 * core daemon (backing storage, export, mirror job, change tracking) and, on the primary, a {@link FrontEnd}.
 */
public final class QemuMirror extends EngineMirror<QemuMirror.Parts> implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(QemuMirror.class);

    /** The objects that answer the requests about one volume. None of them knows this record. */
    record Parts(
            VolumeLock lock,
            RecordFile file,
            QemuDisk local,
            QemuObserver observer,
            Provisioning provisioning,
            QemuInspection inspection,
            QemuOperations operations,
            ReplicaSet set,
            QemuGrowth growth,
            QemuCopies copies,
            QemuUpkeep upkeep,
            Function<Volume, VolumeHealth> health)
            implements Lockable {}

    private final Backings backings;
    private final Path run;
    private final StorageNetwork network;
    private final Exec exec;
    private final Zfs zfs;
    private final FrontEndNeeds needs;
    private final ScheduledThreadPoolExecutor watcher = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("mirror-watch").factory(), new ThreadPoolExecutor.DiscardPolicy());

    /**
     * Adopts the running daemons, and probes them every second.
     *
     * @param appliance this appliance's name, for {@link Volume#backing()}
     * @param data the directory for mirror records and default backing files
     * @param run the directory for sockets and pid files; it must stay the same across agent restarts
     */
    public QemuMirror(String appliance, Path data, Path run, StorageNetwork network, Exec exec) {
        this(appliance, data, run, network, exec, new Zfs(exec, List.of()), QemuObserver.TICK);
    }

    /** @param tick the polling interval for changes that cause no event */
    QemuMirror(String appliance, Path data, Path run, StorageNetwork network, Exec exec, Zfs zfs, Duration tick) {
        this.backings = new Backings(appliance, data);
        this.run = run.resolve("mirror");
        this.network = network;
        this.exec = exec;
        this.zfs = zfs;
        this.needs = new FrontEndNeeds(exec, network.kernelNbd());
        watcher.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        try {
            RecordFile.all(backings.records()).forEach(file -> of(file.group, file.volume));
        } catch (HostException e) {
            LOG.warn("Cannot monitor the mirrors of this appliance: {}", e.getMessage());
        }
        var _ = watcher.scheduleWithFixedDelay(
                () -> volumes.values().forEach(parts -> parts.upkeep.probe()),
                0,
                tick.toMillis(),
                TimeUnit.MILLISECONDS);
    }

    private Stream<Parts> ofGroup(String group) {
        return volumes.values().stream().filter(parts -> parts.file.group.equals(group));
    }

    @Override
    protected Parts assemble(String group, String name) {
        Supplier<Stream<Parts>> others = () -> ofGroup(group).filter(other -> !other.file.volume.equals(name));
        Runnable changed = () -> announce(group, name);
        Consumer<Duration> lookAfter = delay -> {
            var _ = watcher.schedule(() -> of(group, name).upkeep.probe(), delay.toMillis(), TimeUnit.MILLISECONDS);
        };
        Path folder = run.resolve(group + "." + name);
        String address = network.address();
        var lock = new VolumeLock();
        var file = new RecordFile(group, name, backings.records().resolve(group));
        var errors = new DiskErrors(exec, file.sibling("disk-errors"));

        var failedRequests = new FailedRequests(folder.resolve("core.log"));
        var told = new AtomicBoolean(true);
        var keys = new DaemonKeys(network.keys(), folder);
        Consumer<JsonNode> coreEvents = event -> {
            failedRequests.onEvent(event);
            if (event.isMissingNode() || event.path("event").asText().startsWith("BLOCK_JOB_")) {
                told.set(true);
                lookAfter.accept(Duration.ZERO);
            }
        };
        var core = new CoreDaemon(exec, folder, coreEvents, keys);
        var fuse = new StorageDaemon(exec, folder, "front", event -> {
            if (event.isMissingNode()) {
                lookAfter.accept(Duration.ZERO);
            }
        });
        var front = new FrontEnd(exec, folder, network.kernelNbd(), fuse);
        var jobs = new MirrorJobs(core, network.resyncLimit());
        var errorHold = new ErrorHold(folder);
        var freeze = new Suspension(exec, folder.resolve("frozen"));
        freeze.recover();
        var frozen = new FileSystemFreeze(freeze, front::disk);

        var hold = new WriteHold(folder.resolve("hold"));
        var vote = new VoteHold(file.sibling("hold"), folder.resolve("held"), lock.newCondition(), changed);
        var stalls = new StallWatch();
        var failedDisk = new AtomicReference<Optional<DiskProbe>>(Optional.empty());
        var local = new QemuDisk(exec, backings, file, folder, core, fuse, front, failedRequests, errors, failedDisk);
        var observer = new QemuObserver(file, core, jobs, vote, stalls, hold, lookAfter);

        var records = new Records(file, observer, errorHold, changed);
        var protection = new BackingProtection(exec, file, core, records, folder);
        var link = new QemuLink(
                exec, file, core, jobs, vote, observer, () -> others.get().map(Parts::observer));
        Function<Volume, OlderCopy> older =
                volume -> new OlderCopy(exec, file, core, protection, local.backing(volume), local.keptFolder(volume));
        var host = new QemuHost(
                address,
                exec,
                lock,
                file,
                folder,
                core,
                jobs,
                front,
                frozen,
                errorHold,
                hold,
                vote,
                stalls,
                local,
                observer,
                records,
                protection,
                link,
                older,
                new SplitBrainCopies(),
                new AtomicReference<>(Optional.empty()));
        var provisioning = new Provisioning(
                exec, zfs, needs, file, folder, core, front, vote, errors, local, records, protection, link, older);

        var inspection = new QemuInspection(
                file, core, jobs, front, vote, hold, stalls, local, observer, protection, older, host);
        var operations = new QemuOperations(
                address, exec, file, core, jobs, front, vote, stalls, local, observer, protection, host, inspection);
        var upkeep = new QemuUpkeep(
                needs,
                told,
                hold,
                lock,
                file,
                core,
                keys,
                fuse,
                errorHold,
                failedRequests,
                local,
                observer,
                records,
                protection,
                older,
                host,
                inspection,
                operations,
                changed,
                new AtomicReference<>());
        var set = new ReplicaSet(
                lock, file, observer, inspection, () -> others.get().map(Parts::set), new AtomicReference<>());
        var growth =
                new QemuGrowth(lock, file, core, front, frozen, observer, host, provisioning, inspection, operations);
        var copies = new QemuCopies(exec, lock, file, core, front, frozen, local, records);
        Function<Volume, VolumeHealth> health = volume -> new QemuHealth(
                lock,
                file,
                core,
                fuse,
                front,
                errorHold,
                errors,
                hold,
                local,
                observer,
                inspection,
                volume,
                local.probe(volume),
                new AtomicReference<>(Optional.empty()));
        return new Parts(
                lock, file, local, observer, provisioning, inspection, operations, set, growth, copies, upkeep, health);
    }

    /** See {@link Backings#records}. */
    public Path records() {
        return backings.records();
    }

    public String appliance() {
        return backings.appliance();
    }

    public Backing backing(String group, Volume volume) {
        return backings.backing(group, volume);
    }

    /** See {@link Backings#keptFolder}. */
    public Path keptFolder(String group, Volume volume) {
        return backings.keptFolder(group, volume);
    }

    /** The volume's record; empty unless it uses the built-in mirror. */
    public Optional<MirrorRecord> record(String group, String volume) throws HostException {
        return Files.exists(backings.records().resolve(group).resolve(volume + ".json"))
                ? of(group, volume).file.record()
                : Optional.empty();
    }

    /** The file or device that exposes the volume while it is primary here. */
    public Path disk(String group, String volume) {
        return of(group, volume).copies.disk();
    }

    /** Block-level snapshots of a volume; empty unless it uses the built-in mirror. */
    public Optional<Snapshots> snapshots(String group, String volume) throws HostException {
        return of(group, volume).copies.images();
    }

    /** @param served whether the volume is served here. See {@link PointInTimeCopy.Factory} */
    public PointInTimeCopy copy(String group, Volume volume, boolean served, Path scratch, Path sockets) {
        return of(group, volume).copies.pointInTime(volume, served, scratch, sockets);
    }

    public VolumeHealth health(String group, Volume volume) {
        return of(group, volume).health.apply(volume);
    }

    public DeviceGrowth growth(String group, Volume volume) {
        return of(group, volume).growth;
    }

    /** See {@link Growth#reopen}. */
    public Target reopen(String group, Volume volume, Claim claim, String link, Call call) throws HostException {
        return ask(group, volume.name(), parts -> parts.operations.reopen(volume, claim, link, call));
    }

    @Override
    public Adapter<Resource.PrimaryVolume> primary() {
        return promoting(needs::lacks, Parts::operations);
    }

    @Override
    public Adapter<Resource.MirroredVolume> mirrored() {
        Map<String, String> tools = Map.of("qemu-storage-daemon", "qemu-system-common", "nft", "nftables");
        return new MirroredAdapter(this, this::mirrorsTo, () -> Tools.lacks(tools, true), false);
    }

    private Optional<Target> mirrorsTo(String group, Volume volume, Call call) throws HostException {
        return ask(group, volume.name(), parts -> parts.inspection.mirrorsTo(call));
    }

    @Override
    public MirrorState state(String group, Volume volume, Call call) throws HostException {
        return ask(group, volume.name(), parts -> parts.inspection.state(volume, call));
    }

    @Override
    public List<Reason> findings(String group, Volume volume, Call call) throws HostException {
        return of(group, volume).upkeep.findings(volume, call);
    }

    @Override
    public Call whileProgressing(String group, Volume volume, Call call) {
        return call.whileProgressing(() -> of(group, volume).observer.progress());
    }

    @Override
    public ExistingVolumes existing() {
        return existing(Path.of("/etc/fstab"));
    }

    ExistingVolumes existing(Path fstab) {
        return new ExistingVolumes() {
            @Override
            public ExistingData inspect(String group, String volume, Path device, Claim claim, Call call)
                    throws HostException {
                return ask(group, volume, parts -> parts.provisioning.inspect(fstab, device, claim, call));
            }

            @Override
            public void keep(String group, Volume volume, Claim claim, Call call) throws HostException {
                locked(group, volume, parts -> parts.provisioning.keep(fstab, volume, claim, call));
            }

            @Override
            public List<String> preparePool(String group, Volume volume, Claim claim, Call call) throws HostException {
                return ask(group, volume.name(), parts -> parts.provisioning.preparePool(volume, claim, call));
            }

            @Override
            public void abandon(String group, Volume volume, Call call) throws HostException {
                locked(group, volume, parts -> parts.provisioning.abandon(volume, call));
            }
        };
    }

    @Override
    public void create(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.create(volume, call));
    }

    @Override
    public void checkBacking(String group, Volume volume, boolean wipe, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.check(volume, wipe, call));
    }

    @Override
    public void verifyBacking(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.local.guard(volume).verify(call));
    }

    @Override
    public void wipeBacking(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.wipe(volume, call));
    }

    @Override
    public void checkRecoverable(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.checkRecoverable(volume, call));
    }

    @Override
    public void recover(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.recover(volume, call));
    }

    @Override
    public void format(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.format(volume, call));
    }

    @Override
    public void destroy(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.destroy(volume, call));
    }

    @Override
    public Target openTarget(String group, Volume volume, Claim claim, boolean equal, Call call) throws HostException {
        return ask(group, volume.name(), parts -> parts.operations.openTarget(volume, claim, equal, call));
    }

    @Override
    public void targetBegins(String group, Volume volume, Claim claim, Target target, Call call) throws HostException {
        of(group, volume).set.awaitOthers(call);
        locked(group, volume, parts -> parts.operations.targetBegins(volume, claim, target, call));
    }

    @Override
    public void targetSynced(String group, Volume volume, Claim claim, String link, Call call) throws HostException {
        locked(group, volume, parts -> parts.operations.targetSynced(volume, claim, link, call));
    }

    @Override
    public void closeTarget(String group, Volume volume, boolean inOrder, Call call) throws HostException {
        locked(group, volume, parts -> parts.operations.closeTarget(inOrder, call));
    }

    @Override
    public void distrustReplica(String group, Volume volume, boolean ahead, Call call) throws HostException {
        locked(group, volume, parts -> parts.operations.distrustReplica(ahead, call));
    }

    @Override
    public void connect(
            String group, Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException {
        locked(group, volume, parts -> parts.operations.connect(volume, claim, target, equal, other, call));
    }

    @Override
    public void serves(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.operations.served(call));
    }

    @Override
    public void holdAfterLinkLoss(String group, Volume volume, boolean hold) throws HostException {
        locked(group, volume, parts -> parts.upkeep.holdAfterLinkLoss(hold));
    }

    @Override
    public void disconnect(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.operations.disconnectAfterVote(call));
    }

    @Override
    public void endLink(String group, Volume volume, String link, Optional<WhilePaused> first, Call call)
            throws HostException {
        locked(group, volume, parts -> parts.operations.endLink(link, first, call));
    }

    @Override
    public void disconnectUnused(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.operations.disconnect(true, call));
    }

    @Override
    public void holdUntilReleased(String group, Volume volume, boolean hold) throws HostException {
        locked(group, volume, parts -> parts.operations.holdUntilReleased(hold));
    }

    @Override
    public void releaseWrites(String group, Volume volume, String link, boolean discardable, Call call)
            throws HostException {
        locked(group, volume, parts -> parts.operations.releaseWrites(link, discardable, call));
    }

    @Override
    public void shutDown(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.operations.shutDown(volume, call));
    }

    @Override
    public void distrust(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.operations.distrust(call));
    }

    @Override
    public List<Long> sums(String group, Volume volume, long first, int count, Call call) throws HostException {
        return of(group, volume).local.sums(volume, first, count, call);
    }

    @Override
    public Optional<LocalCopy> localCopy(String group, Volume volume) throws HostException {
        return record(group, volume.name()).map(_ -> of(group, volume).copies.localCopy(volume));
    }

    /** Stops monitoring. The daemons keep running. */
    @Override
    public void close() {
        watcher.shutdown(); // Do not interrupt the thread, because it may be writing a record.
        try {
            if (!watcher.awaitTermination(QemuUpkeep.PROBE_TIMEOUT.toSeconds() + 1, TimeUnit.SECONDS)) {
                LOG.warn("Mirror monitoring did not stop; a storage daemon may be hung");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        volumes.values().forEach(parts -> parts.upkeep.release());
    }

    /** The process IDs of the group's running storage daemons. */
    public List<Long> daemons(String group) {
        return ofGroup(group).flatMap(parts -> parts.upkeep.daemons()).toList();
    }
}
