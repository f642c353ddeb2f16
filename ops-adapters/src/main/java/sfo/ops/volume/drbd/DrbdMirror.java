package sfo.ops.volume.drbd;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.exec.Tools;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DiskIdFile;
import sfo.ops.volume.DrbdProvider;
import sfo.ops.volume.ExistingVolumes;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.MirroredAdapter;
import sfo.ops.volume.PointInTimeCopy;
import sfo.ops.volume.ResyncGate;
import sfo.ops.volume.SnapshotImages;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.drbd.rules.Confirmation;
import sfo.ops.volume.drbd.rules.DiskRetry;
import sfo.ops.volume.drbd.rules.Distrust;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdStates;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.drbd.rules.Gating;
import sfo.ops.volume.drbd.rules.Marker;
import sfo.ops.volume.drbd.rules.Observation;
import sfo.ops.volume.drbd.rules.Opening;
import sfo.ops.volume.drbd.rules.WriteRelease;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.ops.volume.state.Unrecorded;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource;

/**
 * The mirror for volumes on DRBD. The kernel replicates the data and tracks the state of each replica. This class
 * queries that state and connects a resource only to the primary that holds the claim. It never chooses between two
 * diverged replicas.
 */
public final class DrbdMirror implements Mirror, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdMirror.class);
    private static final Duration INSPECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration REATTACH_TIMEOUT = Duration.ofSeconds(30);
    /**
     * The pause between key exchanges. The agent repeats {@link #connect} as soon as it returns, so a blocked port
     * would otherwise cause a busy loop.
     */
    private static final Duration EXCHANGE_INTERVAL = Duration.ofSeconds(1);

    private static final Pattern RESOURCE = Pattern.compile(" name:(\\S+)");
    /** The delay for coalescing events, because DRBD reports one change in several lines. */
    private static final long COALESCE_MILLIS = 50;

    private final Path data;
    private final String address;
    private final Exec exec;
    private final Optional<DrbdFiles> files;
    private final Map<String, DrbdVolume> sides = new ConcurrentHashMap<>();
    private final List<BiConsumer<String, String>> listeners = new CopyOnWriteArrayList<>();
    private final ScheduledThreadPoolExecutor watcher;
    private final ScheduledFuture<?> ticking;
    private final Map<String, ThreadPoolExecutor> inspectors = new ConcurrentHashMap<>();
    /** The resources with kernel events since their last inspection. */
    private final Set<String> told = ConcurrentHashMap.newKeySet();

    /** Accessed only on the watcher's thread. */
    private @Nullable Process events;

    /**
     * @param data the directory for mirror records and split-brain copies
     * @param address this appliance's address, for display
     */
    public DrbdMirror(Path data, String address, Exec exec) {
        this(data, address, exec, Optional.empty());
    }

    /** @param files empty if this appliance creates no resources */
    public DrbdMirror(Path data, String address, Exec exec, Optional<DrbdFiles> files) {
        this.files = files;
        this.data = data;
        this.address = address;
        this.exec = exec;
        this.watcher = new ScheduledThreadPoolExecutor(
                1,
                work -> {
                    Thread thread = new Thread(work, "drbd-watch");
                    thread.setDaemon(true);
                    return thread;
                },
                // Drops events that arrive during shutdown.
                new ThreadPoolExecutor.DiscardPolicy());
        try {
            RecordFile.all(data).forEach(file -> restore(side(file.group, file.volume)));
        } catch (HostException e) {
            LOG.warn("Cannot monitor the DRBD volumes of this appliance: {}", e.getMessage());
        }
        ticking = watcher.scheduleWithFixedDelay(this::tick, 0, 1, TimeUnit.SECONDS);
    }

    /** Ends interrupted suspensions, and writes the resource file of a managed volume, which a reboot removes. */
    private static void restore(DrbdVolume side) {
        try {
            Volume volume = side.file.need().volume();
            if (side.backing(volume).isPresent()) {
                side.freeze().recover();
                side.suspension("paused").recover();
                try {
                    side.publish(volume);
                } finally {
                    side.layer(volume).recover(Call.within(INSPECT_TIMEOUT));
                }
            }
        } catch (HostException e) {
            LOG.warn("Cannot configure DRBD for {}/{}: {}", side.file.group, side.file.volume, e.getMessage());
        }
    }

    DrbdProvisioning provisioning() throws HostException {
        return new DrbdProvisioning(
                files.orElseThrow(() -> new HostException("this appliance cannot create DRBD resources")),
                exec,
                this::side);
    }

    /**
     * Returns the operations that create a DRBD volume from existing data.
     *
     * @param devices the delegate for a block device that belongs to no DRBD resource
     */
    public ExistingVolumes existingOn(ExistingVolumes devices) {
        return new DrbdExistingVolumes(this, devices);
    }

    /**
     * Whether the volume was created from existing data and has not been served yet. Also true if that creation was
     * interrupted.
     */
    public boolean isKeeping(String group, String volume) {
        return Files.exists(data.resolve(group).resolve(volume + ".keep"));
    }

    public boolean isRecorded(String group, String volume) throws HostException {
        return side(group, volume).file.record().isPresent();
    }

    /**
     * Takes over a volume from another engine. {@code record} describes the state in which that engine left the disk.
     */
    public void takeOver(MirrorRecord record, Call call) throws HostException {
        DrbdVolume side = side(record.group(), record.volume().name());
        synchronized (side) {
            side.files().secret(record.group(), record.volume());
            provisioning().requireCapacity(record.volume());
            side.initialize(record, call);
        }
    }

    public VolumeHealth health(String group, Volume volume, VolumeHealth device) {
        return new DrbdHealth(exec, side(group, volume.name()), volume, device);
    }

    /** See {@link PointInTimeCopy.Factory}. */
    public PointInTimeCopy copy(String group, Volume volume, Path scratch, Path run) {
        return new DrbdCopies.ForDrill(side(group, volume.name()), volume, scratch, run);
    }

    /** The directory for the snapshots of the group's managed volumes. */
    public Path imageDirectory(String group) {
        return data.resolve(group);
    }

    /** Like {@link #copy}, for a volume that is served here. */
    public PointInTimeCopy copyOfPrimary(String group, Volume volume, Path scratch, Path run) {
        return new DrbdCopies.ForSync(side(group, volume.name()), volume, () -> managedDevice(volume), scratch, run);
    }

    /** Block-level snapshots of a managed volume; empty for any other. */
    public Optional<Snapshots> snapshots(String group, String volume) throws HostException {
        DrbdVolume side = side(group, volume);
        Optional<Volume> managed = side.file
                .record()
                .map(MirrorRecord::volume)
                .filter(it -> it.managedDrbd().isPresent());
        if (managed.isEmpty()) {
            return Optional.empty();
        }
        var freeze = new FileSystemFreeze(side.freeze(), () -> managedDevice(managed.get()));
        return Optional.of(new SnapshotImages(
                group,
                managed.get(),
                imageDirectory(group),
                new DrbdCopies.ForImage(exec, side, managed.get(), freeze)));
    }

    @Override
    public Optional<OnlineVerification> verification(String group, Volume volume) {
        return volume.managedDrbd().map(managed -> new DrbdVerification(side(group, volume.name()), volume));
    }

    @Override
    public Optional<ResyncGate> resyncGate(String group, Volume volume) {
        return volume.managedDrbd().map(managed -> side(group, volume.name()).gate);
    }

    @Override
    public Optional<LocalCopy> localCopy(String group, Volume volume) throws HostException {
        DrbdVolume side = side(group, volume.name());
        Optional<Path> disk = side.backing(volume);
        // A primary without its disk is served from the replica, so its own copy is stale.
        if (disk.isEmpty()
                || side.file.record().isEmpty()
                || side.reported
                        .filter(now -> now.isPrimary() && !now.isConsistent())
                        .isPresent()) {
            return Optional.empty();
        }
        Path device = managedDevice(volume);
        var freeze = new FileSystemFreeze(side.freeze(), () -> device);
        return Optional.of(new LocalCopy(new Backing(disk.get(), volume), device, freeze, side.file));
    }

    @Override
    public DrbdProvider drbdProvider() throws HostException {
        return provisioning();
    }

    @Override
    public void checkBacking(String group, Volume volume, boolean wipe, Call call) throws HostException {
        if (volume.managedDrbd().isPresent()) {
            DrbdVolume side = side(group, volume.name());
            synchronized (side) {
                provisioning().check(side, volume, wipe, call);
            }
        }
    }

    @Override
    public void verifyBacking(String group, Volume volume, Call call) throws HostException {
        if (volume.managedDrbd().isPresent()) {
            throw new HostException(
                    "the device of DRBD volume " + volume.name() + " can only be changed from the active appliance");
        }
    }

    @Override
    public void wipeBacking(String group, Volume volume, Call call) throws HostException {
        if (volume.managedDrbd().isPresent()) {
            DrbdVolume side = side(group, volume.name());
            synchronized (side) {
                provisioning().wipe(side, volume, call);
            }
        }
    }

    /**
     * Starts the process that reports the events of all resources, if necessary. While that process is not running,
     * polls each resource instead.
     */
    private void tick() {
        boolean listens = events != null && events.isAlive();
        if (!listens && sides.values().stream().anyMatch(side -> Files.exists(side.file.sibling("json")))) {
            try {
                events = exec.follow(List.of("drbdsetup", "events2"), this::onEvent);
            } catch (HostException e) {
                LOG.debug("Cannot read the DRBD status: {}", e.getMessage());
            }
        }
        sides.forEach((name, side) -> {
            if (inspector(name).getQueue().isEmpty()) {
                inspectLater(name, side, record -> !listens);
            }
        });
    }

    private void inspectLater(String name, DrbdVolume side, Predicate<MirrorRecord> told) {
        if (!Files.notExists(side.file.sibling("json"))) {
            inspector(name).execute(() -> inspect(name, side, told));
        }
    }

    /** Each volume has its own thread, because attaching a large disk holds the volume's monitor for a minute or more. */
    private ThreadPoolExecutor inspector(String name) {
        return inspectors.computeIfAbsent(
                name,
                any -> new ThreadPoolExecutor(
                        0,
                        1,
                        10,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        watcher.getThreadFactory(),
                        new ThreadPoolExecutor.DiscardPolicy()));
    }

    private void onEvent(String event) {
        Matcher name = RESOURCE.matcher(event);
        if (name.find() && told.add(name.group(1))) {
            var _ = watcher.schedule(() -> lookAt(name.group(1)), COALESCE_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void lookAt(String resource) {
        told.remove(resource);
        sides.forEach((name, side) -> inspectLater(
                name, side, record -> DrbdVolume.resource(record.volume()).equals(resource)));
    }

    DrbdVolume side(String group, String volume) {
        return sides.computeIfAbsent(
                group + "/" + volume,
                key -> new DrbdVolume(
                        exec,
                        new RecordFile(group, volume, data.resolve(group)),
                        DiskIdFile.of(data, group, volume),
                        files));
    }

    /** The missing prerequisites for volumes on DRBD. */
    public static List<Lack> lacks() {
        return Tools.lacks(
                Map.of("drbdadm", "drbd-utils", "drbdsetup", "drbd-utils", "modprobe", "kmod"), false, "drbd");
    }

    /** Whether DRBD can be used here. A container sees its host's module, but cannot use it. */
    public static boolean isAvailable() {
        return lacks().isEmpty() && !Files.exists(Path.of("/run/systemd/container"));
    }

    public static boolean canEncrypt() {
        return WireGuardDevice.lacks().isEmpty();
    }

    /** The local disk below the volume's resource, which need not be up. */
    public Path backing(String group, Volume volume, Call call) throws HostException {
        return side(group, volume.name()).disk.device(volume, call);
    }

    /** The volume's DRBD device; empty if it is not a DRBD volume. */
    public Optional<Path> disk(String group, String volume) {
        DrbdVolume side = sides.get(group + "/" + volume);
        if (side == null) {
            return Optional.empty();
        }
        synchronized (side) {
            try {
                return side.file.record().isPresent()
                        ? Optional.of(device(side.file.need().volume(), Call.within(INSPECT_TIMEOUT)))
                        : Optional.empty();
            } catch (HostException e) {
                throw new IllegalStateException(e.getMessage(), e);
            }
        }
    }

    @Override
    public Adapter<Resource.PrimaryVolume> primary() {
        return new DrbdPrimary(this);
    }

    @Override
    public Adapter<Resource.MirroredVolume> mirrored() {
        return new MirroredAdapter(this, this::mirrorsTo, DrbdMirror::lacks, true);
    }

    private Optional<Target> mirrorsTo(String group, Volume volume, Call call) throws HostException {
        MirrorState is = state(group, volume, call);
        return is.role() == Role.PRIMARY && is.sync() == Sync.REPLICATING
                ? side(group, volume.name()).file.record().flatMap(MirrorRecord::target)
                : Optional.empty();
    }

    /**
     * Records changes since the last inspection, such as the time at which a link was lost.
     *
     * @param told whether the kernel's state may have changed
     */
    private void inspect(String name, DrbdVolume side, Predicate<MirrorRecord> told) {
        synchronized (side) {
            try {
                Optional<MirrorRecord> record = side.file.record();
                if (record.isEmpty()) {
                    return;
                }
                retryDisk(side, record.get().volume());
                if (!told.test(record.get())
                        && record.equals(side.looked)
                        && !isOverdue(side, record.get().volume())) {
                    if (DrbdFacts.isFollowing(record.get())) {
                        side.file.alive(RecordStamps.now());
                    }
                    return;
                }
                MirrorState is = new DrbdObserver(side).examine(Call.within(INSPECT_TIMEOUT));
                side.looked = side.file.record();
                if (!side.announce(List.of(is.role(), is.sync(), is.link(), is.hold(), is.copies(), is.detail()))) {
                    return;
                }
                side.offer(is);
            } catch (HostException | RuntimeException e) {
                if (!side.onInspectionFailed()) {
                    return;
                }
                LOG.warn("Cannot inspect {}; trying again every second: {}", name, e.getMessage());
            }
        }
        String[] names = name.split("/", 2);
        listeners.forEach(listener -> listener.accept(names[0], names[1]));
    }

    /**
     * The kernel reports the result as an event. A former primary's disk is tried when a primary asks for it, so its
     * attempt must not be used up here.
     */
    private static void retryDisk(DrbdVolume side, Volume volume) throws HostException {
        if (side.isRetryDue()
                && side.reported
                        .filter(now -> now.isDetached() && !now.isPrimary())
                        .isPresent()
                && DiskRetry.isReplica(
                        side.file.need(), marker -> side.marker(marker).isSet())) {
            try {
                new DrbdHost(side, volume, Call.within(REATTACH_TIMEOUT)).apply(new DiskRetry());
            } catch (HostException e) {
                LOG.info("The disk of {}/{} is still unusable: {}", side.file.group, volume.name(), e.getMessage());
            } finally {
                side.onRetried();
            }
        }
    }

    /** Whether an inspection is due because of a change for which the kernel sends no event. */
    private static boolean isOverdue(DrbdVolume side, Volume volume) throws HostException {
        return side.backing(volume).isPresent()
                && (side.older(volume).dropIfShortOfSpace(Call.within(INSPECT_TIMEOUT))
                        || side.awaitsItsDisk()
                        || side.reported
                                .filter(now -> side.link.isUninvited(volume, now) || side.protection.isDue(now))
                                .isPresent());
    }

    @Override
    public MirrorState state(String group, Volume volume, Call call) throws HostException {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            Optional<MirrorRecord> record = side.file.record();
            if (record.isEmpty()) {
                return Unrecorded.state(group, volume);
            }
            try {
                side.protection.claimIfDown(record.get().volume(), call);
                Optional<MirrorState> offered = side.takeOffered()
                        .filter(any ->
                                !told.contains(DrbdVolume.resource(record.get().volume())));
                return SplitBrainCopy.listed(
                        offered.isPresent() ? offered.get() : new DrbdObserver(side).examine(call),
                        data.resolve(group));
            } catch (HostException e) {
                side.onInspectionFailed();
                MirrorRecord is = record.get();
                // Keep reporting diverged writes, because the agent asks for no consent to overwrite a failed replica.
                boolean diverged = is.role() != Role.PRIMARY && is.sync() == Sync.SOLO;
                return new MirrorState(
                        group,
                        volume.name(),
                        is.role(),
                        is.claim(),
                        diverged ? Sync.SOLO : Sync.FAILED,
                        Optional.of(is.since()),
                        0,
                        "",
                        String.valueOf(e.getMessage()));
            }
        }
    }

    @Override
    public List<Reason> findings(String group, Volume volume, Call call) {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            return side.findings(volume, call);
        }
    }

    @Override
    public void create(String group, Volume volume, Call call) throws HostException {
        provision(group, volume, false, call);
        register(group, volume, false, call);
    }

    /**
     * Provisions and registers the copy that will be served. This copy is therefore allowed to have writes that the
     * peer lacks, for example after the loss of the peer.
     */
    @Override
    public void adopt(String group, Volume volume, Call call) throws HostException {
        provision(group, volume, true, call);
        register(group, volume, true, call);
    }

    @Override
    public void recover(String group, Volume volume, Call call) throws HostException {
        register(group, volume, true, call);
    }

    private void provision(String group, Volume volume, boolean source, Call call) throws HostException {
        if (volume.managedDrbd().isPresent()) {
            DrbdVolume side = side(group, volume.name());
            synchronized (side) {
                provisioning().create(side, volume, source, call);
            }
        }
    }

    private void register(String group, Volume volume, boolean source, Call call) throws HostException {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            boolean ours = side.file.record().isPresent();
            if (!ours) {
                side.disk.forget();
            }
            DrbdStatus now = side.up(volume, call);
            boolean alone = !source
                    && !ours
                    && !now.isConnected()
                    && !now.isDetached()
                    && side.wroteAlone(volume, call) != Evidence.NO;
            Optional<String> unfit = DrbdStates.unfit(
                    DrbdVolume.resource(volume),
                    now,
                    ours,
                    alone,
                    alone ? side.hasDiverged(volume, now, call) : Evidence.NO);
            if (unfit.isPresent()) {
                throw new HostException(unfit.get());
            }
            if (!ours && now.isStandAlone()) {
                if (now.disk() == Disk.DISKLESS) {
                    // Refuse a detached resource, because connecting would attach the disk without any checks.
                    String resource = DrbdVolume.resource(volume);
                    throw new HostException(
                            "DRBD resource " + resource + " has no disk attached. Run: drbdadm attach " + resource);
                }
                if (now.isInconsistent()) {
                    side.disk.requireBlank(volume, call);
                }
            }
            if (!ours && !now.isDetached()) {
                side.disk.learnDevice(volume, call);
            }
            if (!DrbdLink.hasSpares(volume)) {
                side.connect(volume, call);
            }
            if (side.file.record().isEmpty()) {
                side.file.save(MirrorRecord.fresh(group, volume));
            }
        }
    }

    /** Creates the file system, unless the device already has one of the volume's type. */
    @Override
    public void format(String group, Volume volume, Call call) throws HostException {
        Path point = data.resolve(group).resolve(volume.name() + ".format");
        Path device = device(volume, call);
        side(group, volume.name()).disk.requireFormattable(device, volume, call);
        FileSystems.makeIfNone(exec, device, group, volume, point, call);
    }

    /** The DRBD device by its minor number, because the named links depend on udev. */
    private Path device(Volume volume, Call call) throws HostException {
        return volume.managedDrbd().isPresent()
                ? managedDevice(volume)
                : Path.of(DrbdVolume.admin(exec, volume, call, "sh-dev"));
    }

    static Path managedDevice(Volume volume) {
        return Path.of("/dev/drbd" + volume.managedDrbd().orElseThrow().minor());
    }

    @Override
    public void destroy(String group, Volume volume, Call call) throws HostException {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            if (side.file.record().isPresent()
                    && side.status(volume, call).filter(DrbdStatus::isPrimary).isPresent()) {
                throw new HostException("volume " + volume.name() + " of group " + group
                        + " is primary on this appliance; release it first (sfo group destroy " + group + ")");
            }
            if (volume.managedDrbd().isPresent()) {
                provisioning().destroy(side, volume, call);
                return;
            }
            // Delete only our records, because an unmanaged resource belongs to the administrator.
            side.file.forget();
            side.disk.forget();
        }
    }

    @Override
    public Target openTarget(String group, Volume volume, Claim claim, boolean equal, Call call) throws HostException {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            // Offer no key during a handover, which keeps the existing connection and its keys.
            Optional<String> key =
                    volume.hasTunnel() && !equal ? Optional.of(side.tunnel.publicKey(volume, call)) : Optional.empty();
            String session = open(side, volume, claim, call);
            return new Target(
                    volume.name(),
                    address,
                    volume.port(),
                    String.join("/", group, volume.name(), claim.tag(), session),
                    key,
                    side.nodeId.get(volume));
        }
    }

    /** Returns the name of the session. */
    private static String open(DrbdVolume side, Volume volume, Claim claim, Call call) throws HostException {
        if (volume.managedDrbd().isPresent()) {
            side.file.need().refuseFormerDisk(side.files().self(), volume);
        }
        var host = new DrbdHost(side, volume, Optional.of(claim), call);
        DrbdFacts facts = host.facts();
        if (!facts.is(DrbdStatus::isPrimary)) {
            Claims.refuseStale(facts.record(), claim);
        }
        MirrorRecord opened = DrbdExecutor.run(host, new Opening(claim), facts).record();
        side.link.onInvited(claim);
        return opened.session();
    }

    @Override
    public void targetBegins(String group, Volume volume, Claim claim, Target target, Call call) throws HostException {
        // There is no state to save, because DRBD itself records that the replica is inconsistent.
        needReplicaOf(group, volume, claim);
        if (target.nodeId().isPresent()) {
            DrbdVolume side = side(group, volume.name());
            synchronized (side) {
                needReplicaOf(group, volume, claim);
                side.nodeId.yieldTo(target.nodeId().get(), volume, call);
            }
        }
        if (target.tunnelKey().isPresent()) {
            DrbdVolume side = side(group, volume.name());
            synchronized (side) {
                if (side.status(volume, call).filter(DrbdStatus::isConnected).isEmpty()) {
                    side.tunnel.exchange(
                            volume, claim.appliance(), target.tunnelKey().get(), call);
                }
            }
        }
    }

    @Override
    public void targetSynced(String group, Volume volume, Claim claim, String link, Call call) throws HostException {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            Claims.refuseStale(side.file.need(), claim);
            new DrbdHost(side, volume, call).apply(new Confirmation(claim, link));
        }
    }

    @Override
    public void distrustReplica(String group, Volume volume, boolean ahead, Call call) throws HostException {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            new DrbdHost(side, volume, call).apply(new Distrust(ahead));
        }
    }

    private void needReplicaOf(String group, Volume volume, Claim claim) throws HostException {
        MirrorRecord record = side(group, volume.name()).file.need();
        if (record.role() != Role.SECONDARY || !record.claim().equals(claim)) {
            throw new HostException("volume " + volume.name() + " is " + record.role() + " under claim "
                    + record.claim().tag() + "; a copy under claim " + claim.tag() + " is refused");
        }
    }

    /** Only updates the record. DRBD reconnects by itself, and copies what was written meanwhile. */
    @Override
    public void closeTarget(String group, Volume volume, boolean inOrder, Call call) throws HostException {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            new DrbdObserver(side).examine(call);
        }
    }

    @Override
    public void connect(
            String group, Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException {
        try {
            startLink(side(group, volume.name()), volume, claim, target, equal, other, call);
        } finally {
            if (target.tunnelKey().isPresent()) {
                Poll.every(EXCHANGE_INTERVAL).pause();
            }
        }
    }

    private static void startLink(
            DrbdVolume side, Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException {
        synchronized (side) {
            MirrorRecord record = side.file.need();
            Claims.refuseStale(record, claim);
            DrbdFacts facts = new DrbdHost(side, volume, call).facts();
            if (!facts.is(DrbdStatus::isPrimary)) {
                throw new HostException("volume " + volume.name()
                        + " is not primary on this appliance, so it cannot be mirrored from here");
            }
            DrbdStatus now = facts.status().orElseThrow();
            if (Observation.mustStayDisconnected(facts)) {
                throw new HostException(
                        "the disk of volume " + volume.name() + " has failed, and its replica is outdated");
            }
            if (!now.isConnected() && !equal) {
                other.begins();
            }
            String session = target.export().substring(target.export().lastIndexOf('/') + 1);
            if (volume.managedDrbd().isPresent()) {
                if (now.frozen()) {
                    throw new HostException("the writes to volume " + volume.name() + " wait for the replica vote");
                }
                String member = side.files().memberAt(volume, target.host());
                side.link.pairWith(volume, member, call);
                if (!equal && !now.isConnected()) {
                    DrbdExecutor.run(new DrbdHost(side, volume, call), new Gating(true), facts);
                }
                if (!equal && target.nodeId().isPresent() && target.nodeId().equals(side.nodeId.get(volume))) {
                    other.yieldNodeId(target.nodeId().get());
                }
                if (!now.isConnected() && target.tunnelKey().isPresent()) {
                    other.acceptTunnelKey(side.tunnel.exchange(
                            volume, member, target.tunnelKey().get(), call));
                }
                if (!equal) {
                    // Generate a name for a new link, because the replica vote identifies links by name. The name that
                    // the replica offers cannot be used, because it repeats the previous link's name.
                    session =
                            record.target().equals(Optional.of(target)) ? record.session() : RecordStamps.newSession();
                }
            }
            side.file.save(record.of(volume).under(claim).linked(session, "", Optional.of(target)));
            if (!now.isConnected() || DrbdLink.hasSpares(volume)) {
                side.connect(volume, call);
            }
        }
    }

    @Override
    public void serves(String group, Volume volume, Call call) throws HostException {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            side.file.save(side.file.need().served());
            side.keeping.clear();
        }
    }

    @Override
    public void shutDown(String group, Volume volume, Call call) throws HostException {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            DrbdPrimary.shutDown(side, volume, call);
        }
    }

    @Override
    public void holdUntilReleased(String group, Volume volume, boolean hold) {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            side.hold.want(hold);
            side.withdrawOffer();
        }
    }

    @Override
    public void releaseWrites(String group, Volume volume, String link, boolean discardable, Call call)
            throws HostException {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            new DrbdHost(side, side.file.need().volume(), call).apply(new WriteRelease(link, discardable));
        }
    }

    @Override
    public void disconnect(String group, Volume volume, Call call) throws HostException {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            Optional<DrbdStatus> now = side.status(volume, call).filter(DrbdStatus::isPrimary);
            if (now.isEmpty()) {
                return;
            }
            if (!now.get().isConsistent()) {
                throw new HostException(
                        "volume " + volume.name() + " is served from its replica, because the local disk has failed");
            }
            if (side.hold.isArmed()) {
                side.hangUp(volume, now.get(), call);
            } else {
                side.adminReplica(volume, call, "disconnect");
            }
        }
        Poll.every(Duration.ofMillis(100))
                .until(
                        call,
                        "waiting for the vote on the replica of volume " + volume.name(),
                        () -> forgetLink(side, volume, call));
    }

    @Override
    public void endLink(String group, Volume volume, String link, Optional<WhilePaused> first, Call call)
            throws HostException {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            side.hold.endLink(link, first, call);
        }
    }

    /** Removes the link from the record. While writes are held, changes nothing and returns false. */
    private static boolean forgetLink(DrbdVolume side, Volume volume, Call call) throws HostException {
        synchronized (side) {
            if (side.hold.isArmed()
                    && side.status(volume, call).filter(DrbdStatus::frozen).isPresent()) {
                return false;
            }
            side.file.save(side.file.need().linked("", "", Optional.empty()));
            new DrbdObserver(side).examine(call);
            return true;
        }
    }

    /** Forces a full resync. That of a managed resource waits at the gate. */
    @Override
    public void distrust(String group, Volume volume, Call call) throws HostException {
        DrbdVolume side = side(group, volume.name());
        synchronized (side) {
            new DrbdHost(side, volume, call).apply(new Gating(true));
            if (volume.managedDrbd().isPresent()) {
                side.marker(Marker.DISTRUSTED).set();
            }
            side.adminReplica(volume, call, "invalidate-remote");
        }
    }

    @Override
    public List<Long> sums(String group, Volume volume, long first, int count, Call call) throws HostException {
        return side(group, volume.name()).below(volume, call).sums(first, count, call);
    }

    @Override
    public void watch(BiConsumer<String, String> listener) {
        listeners.add(listener);
    }

    /** Stops monitoring. The DRBD resources keep running. */
    @Override
    public void close() {
        ticking.cancel(false);
        watcher.execute(() -> {
            if (events != null) {
                events.destroy();
            }
        });
        watcher.shutdown();
        inspectors.values().forEach(ThreadPoolExecutor::shutdown);
    }

    /** Call at a system shutdown, after the primaries have been shut down. See {@link DrbdProtection#seal}. */
    public void sealDisks() {
        sides.values().forEach(DrbdMirror::seal);
    }

    private static void seal(DrbdVolume side) {
        try {
            Optional<MirrorRecord> record = side.file.record();
            if (record.isPresent()) {
                synchronized (side) {
                    side.protection.seal(record.get().volume(), Call.within(Duration.ofSeconds(30)));
                }
            }
        } catch (HostException e) {
            LOG.warn(
                    "The disk of {}/{} will be verified after the boot: {}",
                    side.file.group,
                    side.file.volume,
                    e.getMessage());
        }
    }
}
