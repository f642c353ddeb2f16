package sfo.ops.volume.drbd;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.volume.DeviceGrowth;
import sfo.ops.volume.DiskIdFile;
import sfo.ops.volume.DrbdProvider;
import sfo.ops.volume.ExistingVolumes;
import sfo.ops.volume.MirroredAdapter;
import sfo.ops.volume.PointInTimeCopy;
import sfo.ops.volume.ResyncGate;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.drbd.commands.DrbdHost;
import sfo.ops.volume.drbd.commands.DrbdLink;
import sfo.ops.volume.drbd.commands.DrbdOlderCopy;
import sfo.ops.volume.drbd.commands.DrbdProtection;
import sfo.ops.volume.drbd.commands.DrbdTunnel;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.DrbdObserver;
import sfo.ops.volume.drbd.facts.Invitation;
import sfo.ops.volume.drbd.facts.VerifyMemory;
import sfo.ops.volume.drbd.kernel.Attempt;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.kernel.WireGuardDevice;
import sfo.ops.volume.drbd.provisioning.DrbdProvisioning;
import sfo.ops.volume.drbd.rules.Command;
import sfo.ops.volume.drbd.rules.Linking;
import sfo.ops.volume.drbd.rules.Opening;
import sfo.ops.volume.drbd.rules.PrimaryRules;
import sfo.ops.volume.drbd.rules.Protection;
import sfo.ops.volume.drbd.rules.Rule;
import sfo.ops.volume.engine.EngineMirror;
import sfo.ops.volume.engine.SplitBrainCopies;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.guard.ChangeDetector;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Claim;
import sfo.protocol.model.ManagedDrbd;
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
            DrbdDisk local,
            DrbdLink link,
            DrbdHost host,
            DrbdProvisioning provisioning,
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
        Parts parts = of(file.group, file.volume);
        Attempt.run("configure DRBD for " + file.name(), () -> {
            Volume volume = parts.file.need().volume();
            if (files.isManaged(volume)) {
                parts.host.applyKnown(volume, Rule.always(Command.RECOVER), Call.within(INSPECT_TIMEOUT));
            }
        });
    }

    @Override
    protected Parts assemble(String group, String name) {
        var lock = new VolumeLock();
        var file = new RecordFile(group, name, imageDirectory(group));
        var errors = new DiskErrors(exec, file.sibling("disk-errors"));
        var drbdadm = new Drbdadm(exec, files.driver());

        var local = new DrbdDisk(exec, drbdadm, files, file, DiskIdFile.of(files.data(), group, name));
        var invitation = new Invitation();
        var verified = new VerifyMemory();
        var observer = new DrbdObserver(file, drbdadm, local, invitation);

        var link = new DrbdLink(exec, drbdadm, files, file, local, invitation);
        var tunnel = new DrbdTunnel(exec, files, group, drbdadm, link);
        var older = new DrbdOlderCopy(drbdadm, file, local);
        var guard = new DrbdProtection(new ChangeDetector(exec, file, file.folder()));
        var host = new DrbdHost(
                exec,
                drbdadm,
                files,
                lock,
                file,
                local,
                observer,
                invitation,
                verified,
                link,
                tunnel,
                older,
                guard,
                errors,
                new SplitBrainCopies());

        var provisioning = new DrbdProvisioning(exec, drbdadm, files, lock, file, local, observer, tunnel, host);
        var operations = new DrbdOperations(
                drbdadm, files, lock, file, local, observer, invitation, verified, older, link, tunnel, guard, host);
        var inspection = new DrbdInspection(drbdadm, file, operations);
        var verification = new DrbdVerification(lock, file, drbdadm, local, observer, verified, host, inspection);
        var copies = new DrbdCopies(exec, lock, file, drbdadm, local, host);
        BiFunction<Volume, VolumeHealth, VolumeHealth> health =
                (volume, device) -> new DrbdHealth(exec, drbdadm, local, errors, operations, volume, device);
        watcher.add(file.sibling("json"), told -> {
            if (lock.get(() -> inspection.inspect(told))) {
                announce(group, name);
            }
        });
        return new Parts(
                lock, file, local, link, host, provisioning, inspection, operations, verification, copies, health);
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
                Optional<ExistingData> resumed = ask(group, volume, parts -> parts.provisioning.resumed(device, call));
                return resumed.isPresent() ? resumed.get() : devices.inspect(group, volume, device, claim, call);
            }

            @Override
            public void keep(String group, Volume volume, Claim claim, Call call) throws HostException {
                locked(group, volume, parts -> parts.provisioning.keep(volume, claim, devices, call));
            }

            @Override
            public List<String> preparePool(String group, Volume volume, Claim claim, Call call) throws HostException {
                throw new HostException("a ZFS pool leaves no room for DRBD's metadata; use --engine builtin");
            }

            @Override
            public void abandon(String group, Volume volume, Call call) throws HostException {
                locked(group, volume, parts -> parts.provisioning.abandon(call));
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
        return of(group, volume).provisioning;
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
        return of(group, volume).copies.images();
    }

    @Override
    public Optional<OnlineVerification> verification(String group, Volume volume) {
        return volume.managedDrbd().map(_ -> of(group, volume).verification);
    }

    @Override
    public Optional<ResyncGate> resyncGate(String group, Volume volume) {
        return volume.managedDrbd().map(_ -> of(group, volume).verification);
    }

    @Override
    public Optional<LocalCopy> localCopy(String group, Volume volume) throws HostException {
        return of(group, volume).copies.localCopy(volume);
    }

    @Override
    public DrbdProvider drbdProvider() {
        return new DrbdProvider() {
            @Override
            public ManagedDrbd.Survey survey(String device, Call call) throws HostException {
                return DrbdProvisioning.survey(exec, files, device, call);
            }

            @Override
            public ManagedDrbd.Secret secret(String group, Volume volume) throws HostException {
                return of(group, volume).provisioning.secret(volume);
            }

            @Override
            public void storeSecret(String group, Volume volume, ManagedDrbd.Secret secret) throws HostException {
                files.storeSecret(group, volume, secret);
            }

            @Override
            public void checkConvertible(String group, Volume volume, Call call) throws HostException {
                locked(group, volume, parts -> parts.provisioning.checkConvertible(volume, call));
            }
        };
    }

    @Override
    public void checkBacking(String group, Volume volume, boolean wipe, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.checkBacking(volume, wipe, call));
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
        locked(group, volume, parts -> parts.provisioning.wipe(volume, call));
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
            return record.isEmpty()
                    ? Optional.empty()
                    : Optional.of(of(group, volume)
                            .local
                            .resourceDevice(record.get().volume(), Call.within(INSPECT_TIMEOUT)));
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
        boolean mirrors = is.role() == Role.PRIMARY && is.sync() == Sync.REPLICATING;
        return mirrors ? of(group, volume).file.record().flatMap(MirrorRecord::target) : Optional.empty();
    }

    @Override
    public MirrorState state(String group, Volume volume, Call call) throws HostException {
        return ask(group, volume.name(), parts -> parts.inspection.state(volume, watcher::hasUnseenEvent, call));
    }

    @Override
    public List<Reason> findings(String group, Volume volume, Call call) throws HostException {
        return ask(group, volume.name(), parts -> parts.operations.findings(volume, parts.inspection::repeat, call));
    }

    @Override
    public void create(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.create(volume, false, call));
    }

    /**
     * Provisions and registers the copy that will be served. This copy is therefore allowed to have writes that the
     * peer lacks, for example after the loss of the peer.
     */
    @Override
    public void adopt(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.create(volume, true, call));
    }

    @Override
    public void recover(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.register(volume, true, call));
    }

    @Override
    public void format(String group, Volume volume, Call call) throws HostException {
        of(group, volume).host.applyKnown(volume, Rule.always(Command.FORMAT), call);
    }

    @Override
    public void destroy(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.provisioning.destroy(volume, call));
    }

    @Override
    public Target openTarget(String group, Volume volume, Claim claim, boolean equal, Call call) throws HostException {
        return ask(group, volume.name(), parts -> parts.operations.openTarget(volume, claim, equal, address, call));
    }

    @Override
    public void targetBegins(String group, Volume volume, Claim claim, Target target, Call call) throws HostException {
        locked(group, volume, parts -> parts.operations.targetBegins(volume, claim, target, call));
    }

    @Override
    public void targetSynced(String group, Volume volume, Claim claim, String link, Call call) throws HostException {
        locked(group, volume, parts -> {
            Claims.refuseStale(parts.file.need(), claim);
            parts.host.apply(volume, Linking.confirm(claim, link), call);
        });
    }

    @Override
    public void distrustReplica(String group, Volume volume, boolean ahead, Call call) throws HostException {
        of(group, volume).host.apply(volume, new Opening.Distrust(ahead), call);
    }

    /** Only updates the record. DRBD reconnects by itself, and copies what was written meanwhile. */
    @Override
    public void closeTarget(String group, Volume volume, boolean inOrder, Call call) throws HostException {
        locked(group, volume, parts -> parts.operations.examine(call));
    }

    @Override
    public void connect(
            String group, Volume volume, Claim claim, Target target, boolean equal, OtherSide other, Call call)
            throws HostException {
        try {
            locked(group, volume, parts -> parts.operations.connect(volume, claim, target, equal, other, call));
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
        });
    }

    @Override
    public void shutDown(String group, Volume volume, Call call) throws HostException {
        locked(group, volume, parts -> parts.operations.shutDown(volume, call));
    }

    @Override
    public void holdUntilReleased(String group, Volume volume, boolean hold) throws HostException {
        locked(group, volume, parts -> {
            parts.link.wantHold(hold);
            parts.inspection.withdrawOffer();
        });
    }

    @Override
    public void releaseWrites(String group, Volume volume, String link, boolean discardable, Call call)
            throws HostException {
        Rule rule = PrimaryRules.releaseWrites(link, discardable);
        locked(group, volume, parts -> parts.host.apply(parts.file.need().volume(), rule, call));
    }

    @Override
    public void disconnect(String group, Volume volume, Call call) throws HostException {
        of(group, volume).operations.disconnect(volume, call);
    }

    @Override
    public void endLink(String group, Volume volume, String link, Optional<WhilePaused> first, Call call)
            throws HostException {
        locked(group, volume, parts -> parts.operations.endLink(link, first, call));
    }

    @Override
    public void distrust(String group, Volume volume, Call call) throws HostException {
        of(group, volume).host.apply(volume, PrimaryRules.DISTRUST, call);
    }

    @Override
    public List<Long> sums(String group, Volume volume, long first, int count, Call call) throws HostException {
        return of(group, volume).local.below(volume, call).sums(first, count, call);
    }

    /** Stops monitoring. The DRBD resources keep running. */
    @Override
    public void close() {
        watcher.close();
    }

    /** Call at a system shutdown, after the primaries have been shut down. See {@link Protection#SEAL}. */
    public void sealDisks() {
        for (Parts parts : volumes.values()) {
            Attempt.run(
                    "stamp the disk of " + parts.file.name() + ", so it will be verified after the boot",
                    parts.operations::seal);
        }
    }
}
