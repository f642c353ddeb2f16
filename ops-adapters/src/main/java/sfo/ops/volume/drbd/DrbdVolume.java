package sfo.ops.volume.drbd;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.IoCounters;
import sfo.ops.exec.Suspension;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DiskIdFile;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.drbd.kernel.DrbdEvents;
import sfo.ops.volume.drbd.kernel.DrbdKernelLog;
import sfo.ops.volume.drbd.rules.DrbdStates;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Marker;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MarkerFile;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/**
 * One DRBD volume on this appliance: its record and the commands for its resource. Call all methods with this object's
 * monitor held.
 */
final class DrbdVolume {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdVolume.class);

    /** The interval between attempts to reattach a failed disk. */
    private static final Duration REATTACH = Duration.ofMinutes(1);

    private static final Duration OFFER = Duration.ofMillis(500);

    private static final Duration ADDRESS_TIMEOUT = Duration.ofSeconds(10);

    final Exec exec;
    private final Optional<DrbdFiles> files;
    final RecordFile file;
    final DrbdDisk disk;
    final DrbdProtection protection;
    final DrbdHold hold = new DrbdHold(this);
    final DrbdLink link = new DrbdLink(this);
    final DrbdGate gate = new DrbdGate(this);
    final DrbdTunnel tunnel;
    final DrbdNodeId nodeId;
    final MarkerFile detached;
    final DiskErrors errors;
    final MarkerFile keeping;
    final MarkerFile uninitialized;
    /** The split-brain copy in progress, if any. */
    @Nullable
    SplitBrainCopy kept;

    /** The record at the time of the last kernel query. */
    Optional<MirrorRecord> looked = Optional.empty();
    /** The kernel's last reported status. It may be read without the monitor. */
    volatile Optional<DrbdStatus> reported = Optional.empty();

    /** Whether this agent is waiting for an online verify. */
    volatile boolean verifying;
    /** Whether the link was lost during the online verify. */
    boolean interrupted;
    /** Whether a verification's checksum algorithm may still be set on the connection. */
    boolean mayHaveVerified = true;

    /** How many bytes that a verification has marked may be copied, because they have been screened. */
    volatile long screened;

    /** Whether this agent's last connection attempt carries {@code --discard-my-data}. */
    private boolean discarding;

    /** The summary of the state that was last reported; empty after an inspection has failed. */
    private List<?> announced = List.of(Sync.NEW);

    /** The state that the watcher has just announced. The agent reads it at once, which then costs no process. */
    private Optional<MirrorState> offered = Optional.empty();

    private long offeredAt;

    private long attachedAt = System.nanoTime();

    DrbdVolume(Exec exec, RecordFile file, DiskIdFile identity, Optional<DrbdFiles> files) {
        this.files = files;
        this.exec = exec;
        this.file = file;
        this.disk = new DrbdDisk(exec, identity, file.sibling("device-id"), file.group, this::backing);
        errors = new DiskErrors(exec, file.sibling("disk-errors"));
        tunnel = new DrbdTunnel(exec, this);
        nodeId = new DrbdNodeId(exec, this);
        protection = new DrbdProtection(exec, this);
        detached = marker(Marker.DETACHED);
        keeping = new MarkerFile(file.sibling("keep"), "The creation of this volume from existing data is unfinished.");
        uninitialized = marker(Marker.UNINITIALIZED);
    }

    MarkerFile marker(Marker marker) {
        return new MarkerFile(file.sibling(marker.extension), marker.meaning);
    }

    /** Stores the summary, and returns whether it differs from the previous summary. */
    boolean announce(List<?> summary) {
        boolean changed = !summary.equals(announced);
        announced = summary;
        return changed;
    }

    void offer(MirrorState state) {
        offered = Optional.of(state);
        offeredAt = System.nanoTime();
    }

    void withdrawOffer() {
        offered = Optional.empty();
    }

    /** Returns the announced state once, unless it is old or an operation has run since. */
    Optional<MirrorState> takeOffered() throws HostException {
        boolean current = System.nanoTime() - offeredAt < OFFER.toNanos() && looked.equals(file.record());
        Optional<MirrorState> state = current ? offered : Optional.empty();
        withdrawOffer();
        return state;
    }

    /** Whether a stopped resource was last reported as failed, and its disk should be inspected again. */
    boolean awaitsItsDisk() {
        return reported.isEmpty() && announced.contains(Sync.FAILED) && isRetryDue();
    }

    /**
     * Makes the next tick inspect again, because the kernel does not repeat an event. Returns whether the failure is
     * new.
     */
    boolean onInspectionFailed() {
        looked = Optional.empty();
        return announce(List.of());
    }

    DrbdFiles files() throws HostException {
        return files.orElseThrow(() -> new HostException("this appliance cannot create DRBD resources"));
    }

    /** The directory for the record and for copies of the volume. */
    Path folder() {
        return file.sibling("json").resolveSibling("");
    }

    /** This appliance's disk, if the volume is managed. */
    Optional<Path> backing(Volume volume) {
        return files.flatMap(
                        known -> volume.managedDrbd().map(it -> it.devices().get(known.self())))
                .map(Path::of);
    }

    DrbdLayer layer(Volume volume) throws HostException {
        Path device = backing(volume)
                .orElseThrow(
                        () -> new HostException("volume " + volume.name() + " has no managed disk on this appliance"));
        return new DrbdLayer(exec, "sfo-" + volume.managedDrbd().orElseThrow().id(), device, suspension("suspended"));
    }

    /** The device that a managed resource attaches: the layer, or else the disk. */
    Backing lowerDevice(Volume volume) throws HostException {
        DrbdLayer layer = layer(volume);
        return new Backing(layer.device().orElse(layer.disk()), volume);
    }

    /** Returns the suspension that is used to freeze a managed volume's file system. */
    Suspension freeze() throws HostException {
        return suspension("frozen");
    }

    Suspension suspension(String suffix) throws HostException {
        return new Suspension(exec, files().run().resolve(file.group + "." + file.volume + "." + suffix));
    }

    DrbdOlderCopy older(Volume volume) throws HostException {
        return new DrbdOlderCopy(this, volume, layer(volume));
    }

    /** Brings the files of a managed resource up to date. */
    void publish(Volume given) throws HostException {
        if (backing(given).isPresent()) {
            Optional<Boolean> tunnelled = files().publishesTunnel(given);
            // A stored plan or record can date from before the volume was encrypted.
            Volume volume = tunnelled.orElse(false) ? given.withTunnel() : given;
            if (volume.hasTunnel() && !tunnelled.orElse(true)) {
                // End the unencrypted connection first, because DRBD 8.4 finds it by the addresses in the file.
                Call call = Call.within(ADDRESS_TIMEOUT);
                Optional<DrbdStatus> now = status(volume, call);
                if (now.isPresent()) {
                    hangUp(volume, now.get(), call);
                }
            }
            new DrbdFailureHandler(this, volume).publish();
            files().publish(
                            file.group,
                            volume,
                            new DrbdFiles.Local(
                                    link.peer(), layer(volume).device(), hold.isArmed(), nodeId.get(volume)));
            if (volume.hasTunnel()) {
                tunnel.assignAddress(volume, Call.within(ADDRESS_TIMEOUT));
            }
        }
    }

    static String resource(Volume volume) {
        return volume.drbd().orElseThrow(() -> new IllegalArgumentException(volume.name() + " is not on DRBD"));
    }

    /** Runs drbdadm with these arguments, followed by the resource's name. */
    String admin(Volume volume, Call call, String... words) throws HostException {
        return admin(exec, volume, call, words);
    }

    static String admin(Exec exec, Volume volume, Call call, String... words) throws HostException {
        String[] argv = new String[words.length + 2];
        argv[0] = "drbdadm";
        System.arraycopy(words, 0, argv, 1, words.length);
        argv[argv.length - 1] = resource(volume);
        return exec.need(call, argv).strip();
    }

    /** Runs drbdadm on the connection to the other appliance only. A tiebreaker must stay connected to keep quorum. */
    String adminReplica(Volume volume, Call call, String... arguments) throws HostException {
        withdrawOffer();
        return exec.need(call, replicaCommand(volume, call, arguments), "").strip();
    }

    private List<String> replicaCommand(Volume volume, Call call, String... arguments) throws HostException {
        List<String> argv = new ArrayList<>(List.of("drbdadm"));
        argv.addAll(List.of(arguments));
        argv.addAll(
                volume.managedDrbd().isPresent()
                        ? List.of(resource(volume))
                        : configured(volume, call).replicaConnections(volume));
        return argv;
    }

    private DrbdSettings configured(Volume volume, Call call) throws HostException {
        return DrbdSettings.configured(admin(volume, call, "--dry-run", "up"));
    }

    DrbdSettings running(Volume volume, Call call) throws HostException {
        return DrbdSettings.running(exec.need(call, "drbdsetup", "show", resource(volume)));
    }

    /** Checks both the configuration and the kernel, which differ until {@code drbdadm adjust} is run. */
    List<Reason> findings(Volume volume, Call call) {
        List<Reason> reasons = new ArrayList<>();
        try {
            protection.finding(volume).ifPresent(reasons::add);
            tunnel.finding(volume).ifPresent(reasons::add);
            DrbdFindings.handlerOff(
                            file.group,
                            volume,
                            DrbdFiles.read(DrbdFindings.HELPER).orElse(""))
                    .ifPresent(reasons::add);
            reasons.addAll(DrbdFindings.of(file.group, volume, configured(volume, call)));
            Optional<DrbdStatus> now = status(volume, call);
            if (now.isPresent()) {
                DrbdSettings running = running(volume, call);
                reasons.addAll(DrbdFindings.of(file.group, volume, running));
                if (running.fences() != hold.isArmed() && !now.get().isDetached()) {
                    hold.reread();
                    looked = Optional.empty();
                }
                if (!now.get().quorum()) {
                    reasons.add(DrbdStates.noQuorum(resource(volume)));
                }
            }
            if (now.filter(status -> status.isPrimary() || status.isInconsistent() || status.isDetached())
                    .isEmpty()) {
                disk.requireSame(volume, call);
            }
        } catch (HostException e) {
            reasons.add(ReasonCode.MIRROR_UNFIT.blocks(
                    String.valueOf(e.getMessage()), "Check the configuration: drbdadm dump " + resource(volume)));
        }
        return reasons.stream().distinct().toList();
    }

    /** Empty if the resource is down. Throws if that is not known. */
    Optional<DrbdStatus> status(Volume volume, Call call) throws HostException {
        withdrawOffer();
        Exec.Output said = exec.run(call, "drbdsetup", "events2", "--now", "--statistics", resource(volume));
        boolean noModule = Files.notExists(files.map(DrbdFiles::driver).orElse(DrbdFiles.DRIVER));
        if (!said.ok() && !noModule && !said.err().contains("No such resource")) {
            throw new HostException(
                    "cannot read the status of DRBD resource " + resource(volume) + ": drbdsetup exited with status "
                            + said.exit() + ": " + said.err().strip());
        }
        Optional<DrbdStatus> now =
                said.ok() ? DrbdEvents.parse(said.out(), volume.backing().keySet()) : Optional.empty();
        if (now.filter(DrbdStatus::isDetached).isEmpty()) {
            attachedAt = System.nanoTime();
        }
        if (now.filter(DrbdStatus::isConnected).isPresent()) {
            tunnel.endAttempt();
        }
        reported = now;
        return now;
    }

    /** Whether DRBD has recorded writes that the peer lacks, as shown by a non-zero bitmap UUID. */
    Evidence wroteAlone(Volume volume, Call call) throws HostException {
        Exec.Output said = exec.run(call, replicaCommand(volume, call, "get-gi"), "");
        List<String> bitmapUuids = said.out()
                .lines()
                .map(line -> line.split(":", -1))
                .filter(identifiers -> identifiers.length > 1)
                .map(identifiers -> identifiers[1])
                .toList();
        return !said.ok() || bitmapUuids.isEmpty()
                ? Evidence.UNKNOWN
                : Evidence.of(bitmapUuids.stream().anyMatch(uuid -> !uuid.matches("0+")));
    }

    /** Whether the kernel log shows that DRBD has ended the connection because of a split brain. Only for advice. */
    Evidence hasDiverged(Volume volume, DrbdStatus now, Call call) {
        if (!now.isStandAlone()) {
            return Evidence.NO;
        }
        try {
            String log = exec.pipe(call, List.of("dmesg"), List.of("grep", "--text", "drbd"))
                    .out();
            // A resource that is up has logged something, so an empty log was refused or has been overwritten.
            return log.isBlank()
                    ? Evidence.UNKNOWN
                    : Evidence.of(DrbdKernelLog.showsSplitBrain(log, resource(volume), now.minor()));
        } catch (HostException e) {
            LOG.warn("Cannot read the kernel log for {}/{}: {}", file.group, file.volume, e.getMessage());
            return Evidence.UNKNOWN;
        }
    }

    /** The disk below the resource, which can be read whether the resource is primary or secondary. */
    Backing below(Volume volume, Call call) throws HostException {
        if (backing(volume).isPresent()) {
            return new Backing(backing(volume).get(), volume);
        }
        // Use the size that DRBD reports, because the file system fills the whole resource, whatever the volume's
        // defined size.
        long bytes = status(volume, call)
                .map(DrbdStatus::bytes)
                .filter(size -> size > 0)
                .orElseThrow(() -> new HostException(
                        "DRBD resource " + resource(volume) + " reports no size; run: drbdadm up " + resource(volume)));
        return new Backing(disk.device(volume, call), volume.withBytes(bytes));
    }

    /** Records a managed volume whose disk already holds its file system. {@link #up} then writes DRBD's metadata. */
    void initialize(MirrorRecord record, Call call) throws HostException {
        disk.forget();
        disk.learn(record.volume(), call);
        disk.learnDevice(record.volume(), call);
        uninitialized.set();
        file.save(record);
    }

    /** @param consistent whether the disk holds the volume; otherwise the first connection overwrites it */
    void writeMetadata(Volume volume, boolean consistent, Call call) throws HostException {
        // Load the module first, because drbdadm chooses the metadata format by the module's version.
        exec.run(call, "modprobe", "drbd");
        if (status(volume, call).isPresent()) {
            exec.need(call, "drbdsetup", "down", resource(volume));
        }
        hold.onDown();
        publish(volume);
        protection.beforeWrites();
        admin(volume, whileDiskWorks(volume, call), "create-md", "--force");
        errors.forget();
        protection.onNewMetadata();
        for (Marker marker : List.of(Marker.DETACHED, Marker.FAILED_ALONE, Marker.DISCARDABLE)) {
            marker(marker).clear();
        }
        if (!consistent && file.record().filter(it -> it.sync() == Sync.NEW).isPresent()) {
            marker(Marker.BLANK).set();
        }
        if (consistent) {
            start(volume, call);
            admin(volume, call, "primary", "--force");
            admin(volume, call, "secondary");
        }
    }

    /** Brings the resource up without making any new connection. */
    DrbdStatus up(Volume volume, Call call) throws HostException {
        if (backing(volume).isPresent() && uninitialized.isSet()) {
            disk.requireSame(volume, call);
            writeMetadata(
                    volume,
                    !List.of(Sync.NEW, Sync.INCONSISTENT).contains(file.need().sync()),
                    call);
            uninitialized.clear();
        }
        Optional<DrbdStatus> now = status(volume, call);
        if (now.isEmpty()) {
            protection.whileDown(volume, call);
            if (backing(volume).isPresent()) {
                protection.beforeWrites();
                if (older(volume).isRestoring()) {
                    older(volume).restore(call);
                }
            }
            start(volume, call);
            now = status(volume, call);
        }
        return now.orElseThrow(() -> new HostException(
                "DRBD resource " + resource(volume) + " failed to come up; run: drbdadm up " + resource(volume)));
    }

    /** The steps of {@code drbdadm up}, without the connection. */
    private void start(Volume volume, Call call) throws HostException {
        hold.onDown();
        link.onHungUp();
        disk.requireSame(volume, call);
        // Load the module first, because the resource file depends on its version. A later command reports any failure.
        exec.run(call, "modprobe", "drbd");
        addLayer(volume, call);
        List<String> parts = configured(volume, call).version9()
                ? List.of("new-resource", "new-minor", "new-peer", "new-path", "peer-device-options", "attach")
                : List.of("new-resource", "new-minor", "attach");
        Call patient = whileDiskWorks(volume, call);
        for (String part : parts) {
            admin(volume, patient, part);
        }
    }

    /** Extends the call while the disk is transferring data, for commands that read or write the whole bitmap. */
    private Call whileDiskWorks(Volume volume, Call call) throws HostException {
        Path device = disk.device(volume, call);
        return call.whileProgressing(() -> IoCounters.ofDevice(device));
    }

    void addLayer(Volume volume, Call call) throws HostException {
        if (backing(volume).isPresent()) {
            layer(volume).create(call);
            publish(volume);
        }
    }

    boolean isRetryDue() {
        return System.nanoTime() - attachedAt >= REATTACH.toNanos();
    }

    void onRetried() {
        attachedAt = System.nanoTime();
    }

    /** Attaches a managed disk that has failed, if it can be read again. DRBD then copies what it has missed. */
    DrbdStatus reattach(Volume volume, Call call) throws HostException {
        onRetried();
        disk.requireSame(volume, call);
        exec.need(call, "drbdsetup", "down", resource(volume));
        // Rebuild the layer, because the disk's path may now lead to another device.
        layer(volume).remove(call);
        return up(volume, call);
    }

    void hangUp(Volume volume, DrbdStatus now, Call call) throws HostException {
        link.onHungUp();
        if (!now.isStandAlone()) {
            // Without --force, a former primary that is still running would mark this replica outdated, and DRBD would
            // wait for a former primary that is down.
            adminReplica(volume, call, "disconnect", "--force");
        }
    }

    /**
     * Reconnects and discards the local writes. DRBD copies only the blocks that either side wrote since they diverged.
     */
    void discardOwnWrites(Volume volume, DrbdStatus now, Call call) throws HostException {
        hangUp(volume, now, call);
        publish(volume);
        if (volume.managedDrbd().isPresent() && files().isVersion9()) {
            // DRBD 9 would connect with the address and the secret of the earlier peer.
            for (String step : List.of("del-peer", "new-peer", "peer-device-options", "new-path")) {
                admin(volume, call, step);
            }
        }
        adminReplica(volume, call, "connect", "--discard-my-data");
        discarding = true;
    }

    /**
     * Marks the replica for a full resync. Takes the resource down first, because DRBD refuses to invalidate a resource
     * that is up without a peer.
     */
    void giveUp(Volume volume, Call call) throws HostException {
        if (volume.managedDrbd().isPresent()) {
            // With new metadata, DRBD accepts a resync from any primary.
            writeMetadata(volume, false, call);
            return;
        }
        admin(volume, call, "down");
        admin(volume, call, "invalidate");
        up(volume, call);
        DrbdSettings settings = configured(volume, call);
        if (settings.version9()) {
            // Also pass --discard-my-data, because DRBD 9 detects a split brain from the generation identifiers even if
            // one disk is Inconsistent.
            adminReplica(volume, call, "connect", "--discard-my-data");
            discarding = true;
            if (settings.peers().size() > 1) {
                // Reconnect the other peers.
                admin(volume, call, "adjust");
            }
        }
    }

    /**
     * Whether the connection attempt that {@link #giveUp} started is still waiting for the primary. Another call to
     * that method would abort the handshake.
     */
    boolean isDiscarding(DrbdStatus now) {
        return discarding && (now.isInconsistent() || marker(Marker.DISCARDABLE).isSet()) && !now.isStandAlone();
    }

    void connect(Volume volume, Call call) throws HostException {
        if (up(volume, call).isStandAlone()) {
            discarding = false;
            publish(volume);
            admin(volume, call, "adjust");
        }
    }
}
