package sfo.ops.volume.drbd;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.volume.Comparison.LocalCopy;
import sfo.ops.volume.DeviceGrowth;
import sfo.ops.volume.DiskIdFile;
import sfo.ops.volume.DrbdProvider;
import sfo.ops.volume.ExistingVolumes;
import sfo.ops.volume.Mirror.OtherSide;
import sfo.ops.volume.MirroredAdapter;
import sfo.ops.volume.PointInTimeCopy;
import sfo.ops.volume.ResyncGate;
import sfo.ops.volume.SnapshotImages;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.drbd.commands.DrbdHold;
import sfo.ops.volume.drbd.commands.DrbdHost;
import sfo.ops.volume.drbd.commands.DrbdLifecycle;
import sfo.ops.volume.drbd.commands.DrbdLink;
import sfo.ops.volume.drbd.commands.DrbdOlderCopy;
import sfo.ops.volume.drbd.commands.DrbdProtection;
import sfo.ops.volume.drbd.commands.DrbdTunnel;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.DrbdObserver;
import sfo.ops.volume.drbd.facts.HoldMemory;
import sfo.ops.volume.drbd.facts.Invitation;
import sfo.ops.volume.drbd.facts.VerifyMemory;
import sfo.ops.volume.drbd.kernel.Attempt;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.kernel.WireGuardDevice;
import sfo.ops.volume.drbd.provisioning.DrbdExistingVolumes;
import sfo.ops.volume.drbd.provisioning.DrbdGrowth;
import sfo.ops.volume.drbd.provisioning.DrbdProvisioning;
import sfo.ops.volume.drbd.provisioning.DrbdSurvey;
import sfo.ops.volume.drbd.rules.Confirmation;
import sfo.ops.volume.drbd.rules.Distrust;
import sfo.ops.volume.drbd.rules.PrimaryRules;
import sfo.ops.volume.drbd.rules.WriteRelease;
import sfo.ops.volume.engine.EngineMirror;
import sfo.ops.volume.engine.SplitBrainCopies;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.guard.ChangeDetector;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.control.ExistingData;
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
public final class DrbdMirror extends EngineMirror<DrbdMirror.Parts> implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdMirror.class);
    private static final Duration INSPECT_TIMEOUT = Duration.ofSeconds(5);

    /**
     * The pause between key exchanges. The agent repeats {@link #connect} as soon as it returns, so a blocked port
     * would otherwise cause a busy loop.
     */
    private static final Duration EXCHANGE_INTERVAL = Duration.ofSeconds(1);

    /** The objects that answer the requests about one volume. None of them knows this record. */
    record Parts(
            VolumeLock lock,
            RecordFile file,
            Drbdadm drbdadm,
            DrbdDisk local,
            HoldMemory holds,
            DrbdHost host,
            DrbdLifecycle lifecycle,
            DrbdProtection protection,
            DrbdProvisioning provisioning,
            DrbdExistingVolumes existing,
            DrbdGrowth growth,
            DrbdGate gate,
            DrbdUpkeep upkeep,
            DrbdInspection inspection,
            DrbdOperations operations,
            DrbdVerification verification,
            DrbdCopies copies,
            BiFunction<Volume, VolumeHealth, VolumeHealth> health)
            implements Lockable {}

    private final DrbdFiles files;
    private final String address;
    private final Exec exec;
    private final DrbdWatcher watcher;

    /** @param address this appliance's address, for display */
    public DrbdMirror(DrbdFiles files, String address, Exec exec) {
        this.files = files;
        this.address = address;
        this.exec = exec;
        watcher = new DrbdWatcher(exec);
        Attempt.run(
                "monitor the DRBD volumes of this appliance",
                () -> RecordFile.all(files.data()).forEach(this::recover));
        watcher.start();
    }

    private void recover(RecordFile file) {
        Attempt.run(
                "configure DRBD for " + file.group + "/" + file.volume, of(file.group, file.volume).lifecycle::recover);
    }

    @Override
    protected Parts assemble(String group, String name) {
        var lock = new VolumeLock();
        var file = new RecordFile(group, name, imageDirectory(group));
        var errors = new DiskErrors(exec, file.sibling("disk-errors"));
        var drbdadm = new Drbdadm(exec, files.driver());

        var local = new DrbdDisk(exec, drbdadm, files, file, DiskIdFile.of(files.data(), group, name));
        var invitation = new Invitation();
        var holds = new HoldMemory();
        var verifications = new VerifyMemory();
        var observer = new DrbdObserver(file, drbdadm, local, invitation);

        var link = new DrbdLink(exec, drbdadm, files, file, local, invitation, holds);
        var hold = new DrbdHold(drbdadm, files, local, link, holds);
        var tunnel = new DrbdTunnel(exec, files, group, drbdadm, link);
        var older = new DrbdOlderCopy(drbdadm, file, local);
        var changes = new ChangeDetector(exec, file, file.folder());
        var protection = new DrbdProtection(drbdadm, files.self(), file, local, link, verifications, changes);
        var lifecycle =
                new DrbdLifecycle(exec, drbdadm, file, local, invitation, holds, errors, link, protection, older);
        var copies = new SplitBrainCopies();
        var host = new DrbdHost(
                exec, drbdadm, lock, file, local, observer, link, hold, tunnel, older, protection, lifecycle, copies);

        var provisioning = new DrbdProvisioning(
                exec, drbdadm, files, file, local, errors, link, tunnel, older, protection, lifecycle);
        var gate = new DrbdGate(lock, file, drbdadm, local, host, new AtomicReference<>(DrbdGate.NOT_BEGUN));
        var upkeep = new DrbdUpkeep(
                drbdadm,
                files,
                file,
                local,
                observer,
                invitation,
                holds,
                verifications,
                older,
                link,
                hold,
                tunnel,
                protection,
                host,
                gate);
        var inspection = new DrbdInspection(drbdadm, file, upkeep);
        var operations = new DrbdOperations(
                files, lock, file, drbdadm, local, observer, invitation, holds, hold, tunnel, host, upkeep);
        watcher.add(file.sibling("json"), told -> {
            boolean changed;
            lock.lock();
            try {
                changed = inspection.inspect(told);
            } finally {
                lock.unlock();
            }
            if (changed) {
                announce(group, name);
            }
        });
        return new Parts(
                lock,
                file,
                drbdadm,
                local,
                holds,
                host,
                lifecycle,
                protection,
                provisioning,
                new DrbdExistingVolumes(file, local, lifecycle, provisioning),
                new DrbdGrowth(exec, drbdadm, lock, local, link, provisioning),
                gate,
                upkeep,
                inspection,
                operations,
                new DrbdVerification(lock, file, drbdadm, verifications, host, inspection),
                new DrbdCopies(exec, lock, file, drbdadm, local),
                (volume, device) -> new DrbdHealth(exec, drbdadm, local, errors, operations, volume, device));
    }

    private void ifManaged(String group, Volume volume, Work<Parts> work) throws HostException {
        if (volume.managedDrbd().isPresent()) {
            locked(group, volume, work);
        }
    }

    /**
     * Returns the operations that create a DRBD volume from existing data.
     *
     * @param devices the delegate for a block device that belongs to no DRBD resource
     */
    public ExistingVolumes existingOn(ExistingVolumes devices) {
        return new ExistingVolumes() {
            @Override
            public ExistingData inspect(String group, String volume, Path device, Claim claim, Call call)
                    throws HostException {
                Optional<ExistingData> resumed = ask(group, volume, parts -> parts.existing.resumed(device, call));
                return resumed.isPresent() ? resumed.get() : devices.inspect(group, volume, device, claim, call);
            }

            @Override
            public void keep(String group, Volume volume, Claim claim, Call call) throws HostException {
                locked(group, volume, parts -> parts.existing.keep(volume, claim, devices, call));
            }

            @Override
            public List<String> preparePool(String group, Volume volume, Claim claim, Call call) throws HostException {
                throw new HostException("a ZFS pool leaves no room for DRBD's metadata; use --engine builtin");
            }

            @Override
            public void abandon(String group, Volume volume, Call call) throws HostException {
                locked(group, volume, parts -> parts.existing.abandon(call));
            }
        };
    }

    /**
     * Whether the volume was created from existing data and has not been served yet. Also true if that creation was
     * interrupted.
     */
    public boolean isKeeping(String group, String volume) {
        return Files.exists(imageDirectory(group).resolve(volume + ".keep"));
    }

    public boolean isRecorded(String group, String volume) throws HostException {
        return of(group, volume).file.record().isPresent();
    }

    /** Takes over a volume from another engine. {@code record} describes the state in which that engine left the disk. */
    public void takeOver(MirrorRecord record, Call call) throws HostException {
        locked(record.group(), record.volume(), parts -> parts.provisioning.takeOver(record, call));
    }

    public VolumeHealth health(String group, Volume volume, VolumeHealth device) {
        return of(group, volume).health.apply(volume, device);
    }

    public DeviceGrowth growth(String group, Volume volume) {
        return of(group, volume).growth;
    }

    /** @param served whether the volume is served here. See {@link PointInTimeCopy.Factory} */
    public PointInTimeCopy copy(String group, Volume volume, boolean served, Path scratch, Path run) {
        return of(group, volume).copies.pointInTime(volume, served, scratch, run);
    }

    /** The directory for the records and snapshots of the group's volumes. */
    public Path imageDirectory(String group) {
        return files.data().resolve(group);
    }

    /** Block-level snapshots of a managed volume; empty for any other. */
    public Optional<Snapshots> snapshots(String group, String volume) throws HostException {
        Parts parts = of(group, volume);
        return parts.file
                .record()
                .map(MirrorRecord::volume)
                .filter(it -> it.managedDrbd().isPresent())
                .map(it -> new SnapshotImages(group, it, imageDirectory(group), parts.copies.images(it)));
    }

    @Override
    public Optional<OnlineVerification> verification(String group, Volume volume) {
        return volume.managedDrbd().map(_ -> of(group, volume).verification);
    }

    @Override
    public Optional<ResyncGate> resyncGate(String group, Volume volume) {
        return volume.managedDrbd().map(_ -> of(group, volume).gate);
    }

    @Override
    public Optional<LocalCopy> localCopy(String group, Volume volume) throws HostException {
        return of(group, volume).copies.localCopy(volume);
    }

    @Override
    public DrbdProvider drbdProvider() {
        return new DrbdSurvey(
                exec,
                files,
                (group, volume, call) ->
                        locked(group, volume, parts -> parts.provisioning.checkConvertible(volume, call)));
    }

    @Override
    public void checkBacking(String group, Volume volume, boolean wipe, Call call) throws HostException {
        ifManaged(group, volume, parts -> parts.provisioning.check(volume, wipe, call));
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
        ifManaged(group, volume, parts -> parts.provisioning.wipe(volume, call));
    }

    /** The missing prerequisites for volumes on DRBD. */
    public static List<Lack> lacks() {
        return Drbdadm.lacks();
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
        return of(group, volume).local.device(volume, call);
    }

    /** The volume's DRBD device; empty if it is not a DRBD volume. */
    public Optional<Path> disk(String group, String volume) {
        Parts parts = volumes.get(group + "/" + volume);
        try {
            Optional<MirrorRecord> record = parts == null ? Optional.empty() : parts.lock.get(parts.file::record);
            return parts == null || record.isEmpty()
                    ? Optional.empty()
                    : Optional.of(parts.drbdadm.device(record.get().volume(), Call.within(INSPECT_TIMEOUT)));
        } catch (HostException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    @Override
    public Adapter<Resource.PrimaryVolume> primary() {
        return promoting(DrbdMirror::lacks, Parts::operations);
    }

    @Override
    public Adapter<Resource.MirroredVolume> mirrored() {
        return new MirroredAdapter(this, this::mirrorsTo, DrbdMirror::lacks, true);
    }

    private Optional<Target> mirrorsTo(String group, Volume volume, Call call) throws HostException {
        MirrorState is = state(group, volume, call);
        return is.role() == Role.PRIMARY && is.sync() == Sync.REPLICATING
                ? of(group, volume).file.record().flatMap(MirrorRecord::target)
                : Optional.empty();
    }

    @Override
    public MirrorState state(String group, Volume volume, Call call) throws HostException {
        return ask(group, volume.name(), parts -> parts.inspection.state(volume, watcher::hasUnseenEvent, call));
    }

    @Override
    public List<Reason> findings(String group, Volume volume, Call call) throws HostException {
        return ask(group, volume.name(), parts -> parts.upkeep.findings(volume, parts.inspection::repeat, call));
    }

    @Override
    public void create(String group, Volume volume, Call call) throws HostException {
        provision(group, volume, false, call);
    }

    /**
     * Provisions and registers the copy that will be served. This copy is therefore allowed to have writes that the
     * peer lacks, for example after the loss of the peer.
     */
    @Override
    public void adopt(String group, Volume volume, Call call) throws HostException {
        provision(group, volume, true, call);
    }

    @Override
    public void recover(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.register(volume, true, call));
    }

    private void provision(String group, Volume volume, boolean source, Call call) throws HostException {
        ifManaged(group, volume, parts -> parts.provisioning.create(volume, source, call));
        locked(group, volume, parts -> parts.provisioning.register(volume, source, call));
    }

    @Override
    public void format(String group, Volume volume, Call call) throws HostException {
        of(group, volume).provisioning.format(volume, call);
    }

    @Override
    public void destroy(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.destroy(volume, call));
    }

    @Override
    public Target openTarget(String group, Volume volume, Claim claim, boolean equal, Call call) throws HostException {
        return of(group, volume).operations.openTarget(volume, claim, equal, address, call);
    }

    @Override
    public void targetBegins(String group, Volume volume, Claim claim, Target target, Call call) throws HostException {
        of(group, volume).operations.targetBegins(volume, claim, target, call);
    }

    @Override
    public void targetSynced(String group, Volume volume, Claim claim, String link, Call call) throws HostException {
        of(group, volume).operations.applyUnder(claim, volume, new Confirmation(claim, link), call);
    }

    @Override
    public void distrustReplica(String group, Volume volume, boolean ahead, Call call) throws HostException {
        of(group, volume).host.apply(volume, new Distrust(ahead), call);
    }

    /** Only updates the record. DRBD reconnects by itself, and copies what was written meanwhile. */
    @Override
    public void closeTarget(String group, Volume volume, boolean inOrder, Call call) throws HostException {
        locked(group, volume, parts -> parts.upkeep.examine(call));
    }

    @Override
    public void connect(
            String group, Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException {
        try {
            of(group, volume).operations.connect(volume, claim, target, equal, other, call);
        } finally {
            if (target.tunnelKey().isPresent()) {
                Poll.every(EXCHANGE_INTERVAL).pause();
            }
        }
    }

    @Override
    public void serves(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> {
            parts.file.need();
            parts.host.applyKnown(volume, PrimaryRules.SERVED, call);
            parts.existing.onServed();
        });
    }

    @Override
    public void shutDown(String group, Volume volume, Call call) throws HostException {
        of(group, volume).operations.shutDown(volume, call);
    }

    @Override
    public void holdUntilReleased(String group, Volume volume, boolean hold) throws HostException {
        locked(group, volume, parts -> {
            parts.holds.want(hold);
            parts.inspection.withdrawOffer();
        });
    }

    @Override
    public void releaseWrites(String group, Volume volume, String link, boolean discardable, Call call)
            throws HostException {
        locked(
                group,
                volume,
                parts -> parts.host.apply(parts.file.need().volume(), new WriteRelease(link, discardable), call));
    }

    @Override
    public void disconnect(String group, Volume volume, Call call) throws HostException {
        of(group, volume).operations.disconnect(volume, call);
    }

    @Override
    public void endLink(String group, Volume volume, String link, Optional<WhilePaused> first, Call call)
            throws HostException {
        of(group, volume).operations.endLink(link, first, call);
    }

    @Override
    public void distrust(String group, Volume volume, Call call) throws HostException {
        of(group, volume).host.apply(volume, PrimaryRules.DISTRUST, call);
    }

    @Override
    public List<Long> sums(String group, Volume volume, long first, int count, Call call) throws HostException {
        return of(group, volume).copies.sums(volume, first, count, call);
    }

    /** Stops monitoring. The DRBD resources keep running. */
    @Override
    public void close() {
        watcher.close();
    }

    /** Call at a system shutdown, after the primaries have been shut down. See {@link DrbdProtection#seal}. */
    public void sealDisks() {
        for (Parts parts : volumes.values()) {
            try {
                Optional<MirrorRecord> record = parts.file.record();
                if (record.isPresent()) {
                    parts.lock.run(
                            () -> parts.protection.seal(record.get().volume(), Call.within(Duration.ofSeconds(30))));
                }
            } catch (HostException e) {
                LOG.warn(
                        "The disk of {}/{} will be verified after the boot: {}",
                        parts.file.group,
                        parts.file.volume,
                        e.getMessage());
            }
        }
    }
}
