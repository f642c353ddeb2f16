package sfo.ops.volume.drbd.commands;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.IoCounters;
import sfo.ops.exec.Poll;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DeviceUsers;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.disk.DiskSamples;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.DrbdObserver;
import sfo.ops.volume.drbd.facts.Invitation;
import sfo.ops.volume.drbd.facts.VerifyMemory;
import sfo.ops.volume.drbd.kernel.Attempt;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdSettings;
import sfo.ops.volume.drbd.kernel.DrbdSuperblock;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.Action;
import sfo.ops.volume.drbd.rules.Action.Use;
import sfo.ops.volume.drbd.rules.Command;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Protection;
import sfo.ops.volume.drbd.rules.Rule;
import sfo.ops.volume.engine.Executor;
import sfo.ops.volume.engine.SplitBrainCopies;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.StateFiles;
import sfo.protocol.model.Claim;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/** Runs rules on the real host, and carries out their commands. */
public record DrbdHost(
        Exec exec,
        Drbdadm drbdadm,
        DrbdFiles files,
        VolumeLock lock,
        RecordFile file,
        DrbdDisk local,
        DrbdObserver observer,
        Invitation invitation,
        VerifyMemory verifications,
        DrbdLink link,
        DrbdTunnel tunnel,
        DrbdOlderCopy older,
        DrbdProtection protection,
        DiskErrors errors,
        SplitBrainCopies copies) {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdHost.class);
    private static final Duration RECOVERY = Duration.ofSeconds(5);

    /**
     * The other appliance in a request.
     *
     * @param requester its claim, if it asks for this replica
     */
    public record Peer(String member, Optional<Claim> requester, Optional<Target> target, Mirror.OtherSide agent) {
        private static final Peer NONE = new Peer("", Optional.empty(), Optional.empty(), Mirror.OtherSide.EQUAL);

        private int nodeId() {
            return target.flatMap(Target::nodeId).orElseThrow();
        }
    }

    /** Locks the volume, and gathers its facts. */
    public DrbdFacts apply(Volume volume, Rule rule, Call call) throws HostException {
        return apply(volume, rule, Peer.NONE, call);
    }

    public DrbdFacts apply(Volume volume, Rule rule, Peer peer, Call call) throws HostException {
        return lock.get(() -> apply(observer.facts(volume, peer.requester(), call), rule, peer, call));
    }

    /** Runs the rule on {@link DrbdObserver#known}, without taking the lock. */
    public void applyKnown(Volume volume, Rule rule, Call call) throws HostException {
        apply(observer.known(volume), rule, call);
    }

    /** Like {@link #applyKnown}, but reads the status first. */
    public void applyCurrent(Volume volume, Rule rule, Call call) throws HostException {
        drbdadm.status(volume, call);
        applyKnown(volume, rule, call);
    }

    public DrbdFacts apply(DrbdFacts facts, Rule rule, Call call) throws HostException {
        return apply(facts, rule, Peer.NONE, call);
    }

    public DrbdFacts apply(DrbdFacts first, Rule rule, Peer peer, Call call) throws HostException {
        var host = new Executor.Host<DrbdFacts, Action>() {
            @Override
            public DrbdFacts facts() throws HostException {
                return observer.facts(first.volume(), peer.requester(), call);
            }

            @Override
            public DrbdFacts withMetadata(DrbdFacts facts) throws HostException {
                return facts.withWroteAlone(observer.wroteAlone(facts, call));
            }

            @Override
            public void save(MirrorRecord record) throws HostException {
                file.save(record);
            }

            @Override
            public void mark(Marker marker, boolean set) throws HostException {
                if (set) {
                    file.marker(marker).set();
                } else {
                    file.marker(marker).clear();
                }
            }

            @Override
            public void run(Action action, DrbdFacts facts, MirrorRecord goal) throws HostException {
                perform(action, facts, peer, call);
            }
        };
        return Executor.run(host, rule, first);
    }

    private void perform(Action action, DrbdFacts facts, Peer peer, Call call) throws HostException {
        Volume volume = facts.volume();
        Optional<DrbdStatus> now = facts.status();
        switch (action) {
            case Command.START -> up(volume, call);
            case Command.START_OR_STOP -> startOrStop(volume, call);
            case Command.REATTACH -> reattach(volume, call);
            case Command.STOP -> drbdadm.run(volume, call, "down");
            case Command.DETACH -> {
                LOG.warn("Detaching the hung disk of volume {} by force", volume.name());
                drbdadm.run(volume, call, "detach", "--force");
            }
            case Command.REQUIRE_OWN_DISK -> local.requireSame(volume, call);
            case Command.REQUIRE_UNUSED -> requireUnused(volume);
            case Command.PAIR -> link.pairWith(volume, peer.member(), call);
            case Command.CONNECT -> connect(volume, call);
            case Command.CONNECT_DISCARDING -> link.discardOwnWrites(volume, now.orElseThrow(), call);
            case Command.HANG_UP -> link.hangUp(volume, now.orElseThrow(), call);
            case Command.DISCONNECT -> drbdadm.onReplica(volume, call, "disconnect");
            case Command.FOLLOW_ADDRESSES -> link.followAddresses(volume, call);
            case Command.ASK_REPLICA -> peer.agent().begins();
            case Command.SEND_NODE_ID -> peer.agent().yieldNodeId(peer.nodeId());
            case Command.YIELD_NODE_ID -> yieldNodeId(volume, peer.nodeId(), call);
            case Command.SEND_TUNNEL_KEY -> peer.agent().acceptTunnelKey(exchangeKeys(volume, peer, call));
            case Command.ACCEPT_TUNNEL_KEY -> exchangeKeys(volume, peer, call);
            case Command.INVALIDATE -> giveUp(volume, call);
            case Command.INVALIDATE_REPLICA -> drbdadm.onReplica(volume, call, "invalidate-remote");
            case Command.VERIFY -> verify(volume, call);
            case Command.VERIFY_AFTER_DOWNTIME -> verifyAfterDowntime(volume, call);
            case Command.UNSET_VERIFY_ALGORITHM ->
                drbdadm.onReplica(volume, call, "--", "--verify-alg=", "net-options");
            case Command.COPY_DIFFERENCES -> drbdadm.onReplica(volume, call, "invalidate-remote", "--reset-bitmap=no");
            case Command.SAVE_SPLIT_BRAIN_COPY ->
                copies.need(facts.record(), () -> beginCopy(facts.record(), call), call);
            case Command.KEEP_OLDER_COPY -> older.keep(volume, now.orElseThrow(), call);
            case Command.DROP_OLDER_COPY -> older.discard(volume, call);
            case Command.RESTORE_OLDER_COPY -> older.restore(volume, call);
            case Command.ENABLE_HOLD -> link.enableHold(volume, now.orElseThrow(), call);
            case Command.DISABLE_HOLD -> link.disableHold(volume, now.orElseThrow(), call);
            case Command.RESUME_IO -> link.resumeIo(volume, call);
            case Command.PAUSE_SYNC -> setSyncFlag(volume, call, "pause-sync");
            case Command.RESUME_SYNC -> setSyncFlag(volume, call, "resume-sync");
            case Command.PROMOTE -> promote(volume, call, "primary");
            case Command.PROMOTE_OUTDATED -> promote(volume, call, "primary", "--force");
            // If this fails, drbdadm names what is using the device.
            case Command.DEMOTE -> drbdadm.run(volume, call, "secondary");
            case Command.RECOVER -> recover(volume);
            case Command.GUARD_DISK -> guard(volume, call);
            case Command.SEAL_DISK -> protection.seal(local.managed(volume).path(), call);
            case Command.UNSEAL_DISK -> protection.onRunning();
            case Command.TRUST_DISK -> protection.trust();
            case Command.REQUIRE_BLANK -> local.requireBlank(volume, call);
            case Command.IDENTIFY_DEVICE -> local.learnDevice(volume, call);
            case Command.IDENTIFY_FILE_SYSTEM -> local.learn(volume, call);
            case Command.WRITE_SOURCE_METADATA -> writeMetadata(volume, true, call);
            case Command.ATTACH_NEW_DISK -> {
                link.addLayer(volume, call);
                drbdadm.run(volume, call, "create-md", "--force");
                drbdadm.run(volume, call, "attach");
            }
            case Command.BEGIN_KEEPING -> local.keeping().set();
            case Command.END_KEEPING -> local.keeping().clear();
            case Command.FORMAT -> {
                Path device = local.resourceDevice(volume, call);
                local.requireFormattable(device, volume, call);
                FileSystems.makeIfNone(exec, device, file.group, volume, file.sibling("format"), call);
            }
            case Command.FIT_LAYER -> local.layer(volume).fit(call);
            case Command.RESIZE -> resize(volume, call);
            case Command.STOP_OWN -> {
                if (files.owns(volume) && drbdadm.status(volume, call).isPresent()) {
                    drbdadm.down(volume, call);
                }
            }
            case Command.REMOVE_LAYER -> removeLayer(volume, call);
            case Command.WIPE -> {
                local.managed(volume).wipeSignatures(exec, call);
                new DiskSamples(local.managed(volume)).eraseFrom(0, call);
            }
            case Command.ERASE_METADATA ->
                eraseMetadata(local.managed(facts.record().volume()), call);
            case Command.FORGET_VOLUME -> forget(volume, call);
            case Command.FORGET_RECORD -> file.forget();
            case Command.FORGET_IDENTITY -> local.forget();
            case Command.FORGET_STAMP -> protection.forget();
            case Command.FORGET_SECRET -> files.forgetSecret(file.group, volume);
            case Action.Zero(long from, long to) -> zero(facts, from, to, call);
            case Action.TakeSnapshot(Use use, String store) ->
                local.layer(volume).take(use, volume, Path.of(store), call);
            case Action.DropSnapshot(Use use) -> local.layer(volume).drop(use, call);
        }
    }

    private void verify(Volume volume, Call call) throws HostException {
        verifications.onCommand();
        drbdadm.run(volume, call, "--", "--verify-alg=sha256", "net-options");
        drbdadm.run(volume, call, "--", "--start=0", "verify");
    }

    private void verifyAfterDowntime(Volume volume, Call call) {
        if (Attempt.run("start verifying " + file.name(), () -> verify(volume, call))) {
            protection.enter(Protection.Phase.VERIFYING);
            LOG.info("Verifying {}, because its DRBD resource has been down", file.name());
        } else {
            protection.onStartFailed();
        }
    }

    private String exchangeKeys(Volume volume, Peer peer, Call call) throws HostException {
        return tunnel.exchange(
                volume, peer.member(), peer.target().flatMap(Target::tunnelKey).orElseThrow(), call);
    }

    private void setSyncFlag(Volume volume, Call call, String command) throws HostException {
        Exec.Output said = drbdadm.attempt(command, List.of(Drbdadm.resource(volume)), call);
        if (!said.ok() && !said.err().contains("flag is already")) {
            throw new HostException(
                    "drbdadm " + command + " failed: " + said.err().strip());
        }
    }

    private static void requireUnused(Volume volume) throws HostException {
        if (DeviceUsers.of(Drbdadm.managedDevice(volume)).isPresent()) {
            throw new HostException("volume " + volume.name() + " is in use, and its writes wait for the replica vote");
        }
    }

    private void promote(Volume volume, Call call, String... arguments) throws HostException {
        drbdadm.run(volume, call, arguments);
        if (!drbdadm.is(volume, DrbdStatus::isPrimary, call)) {
            throw new HostException(
                    "drbdadm succeeded, but DRBD resource " + Drbdadm.resource(volume) + " is not primary");
        }
    }

    private SplitBrainCopy beginCopy(MirrorRecord record, Call call) throws HostException {
        return SplitBrainCopy.begin(exec, local.below(record.volume(), call), file.folder(), record, call);
    }

    /** @param consistent whether the disk holds the volume; otherwise the first connection overwrites it */
    private void writeMetadata(Volume volume, boolean consistent, Call call) throws HostException {
        // Load the module first, because drbdadm chooses the metadata format by the module's version.
        exec.run(call, "modprobe", "drbd");
        if (drbdadm.status(volume, call).isPresent()) {
            drbdadm.down(volume, call);
        }
        link.onStarting();
        link.publish(volume);
        protection.beforeWrites();
        drbdadm.run(volume, whileDiskWorks(volume, call), "create-md", "--force");
        errors.forget();
        protection.onNewMetadata();
        for (Marker marker : List.of(Marker.DETACHED, Marker.FAILED_ALONE, Marker.DISCARDABLE)) {
            file.marker(marker).clear();
        }
        if (!consistent && file.record().filter(it -> it.sync() == Sync.NEW).isPresent()) {
            file.marker(Marker.BLANK).set();
        }
        if (consistent) {
            start(volume, call);
            drbdadm.run(volume, call, "primary", "--force");
            drbdadm.run(volume, call, "secondary");
        }
    }

    /** Brings the resource up without making any new connection. */
    private DrbdStatus up(Volume volume, Call call) throws HostException {
        if (files.isManaged(volume) && file.has(Marker.UNINITIALIZED)) {
            local.requireSame(volume, call);
            Sync sync = file.need().sync();
            writeMetadata(volume, sync != Sync.NEW && sync != Sync.INCONSISTENT, call);
            file.marker(Marker.UNINITIALIZED).clear();
        }
        Optional<DrbdStatus> now = drbdadm.status(volume, call);
        if (now.isEmpty()) {
            guard(volume, call);
            if (files.isManaged(volume)) {
                protection.beforeWrites();
                if (Files.exists(local.restoring())) {
                    older.restore(volume, call);
                }
            }
            start(volume, call);
            now = drbdadm.status(volume, call);
        }
        return now.orElseThrow(() -> new HostException("DRBD resource " + Drbdadm.resource(volume)
                + " failed to come up; run: drbdadm up " + Drbdadm.resource(volume)));
    }

    /** Locks the disk of a stopped resource by creating its layer, if the disk holds data. */
    private void guard(Volume volume, Call call) throws HostException {
        Optional<Path> disk = local.backing(volume);
        if (disk.isPresent()
                && !file.has(Marker.UNINITIALIZED)
                && file.record().filter(record -> record.sync() != Sync.NEW).isPresent()) {
            protection.whileDown(
                    disk.get(), () -> local.requireSame(volume, call), () -> link.addLayer(volume, call), call);
        }
    }

    /** The steps of {@code drbdadm up}, without the connection. */
    private void start(Volume volume, Call call) throws HostException {
        link.onStarting();
        invitation.onHungUp();
        local.requireSame(volume, call);
        // Load the module first, because the resource file depends on its version. A later command reports any failure.
        exec.run(call, "modprobe", "drbd");
        link.addLayer(volume, call);
        List<String> parts = drbdadm.configured(volume, call).version9()
                ? List.of("new-resource", "new-minor", "new-peer", "new-path", "peer-device-options", "attach")
                : List.of("new-resource", "new-minor", "attach");
        Call patient = whileDiskWorks(volume, call);
        for (String part : parts) {
            drbdadm.run(volume, patient, part);
        }
    }

    /** Extends the call while the disk is transferring data, for commands that read or write the whole bitmap. */
    private Call whileDiskWorks(Volume volume, Call call) throws HostException {
        Path device = local.device(volume, call);
        return call.whileProgressing(() -> IoCounters.ofDevice(device));
    }

    /** Attaches a managed disk that has failed, if it can be read again. DRBD then copies what it has missed. */
    private void reattach(Volume volume, Call call) throws HostException {
        drbdadm.onRetried();
        local.requireSame(volume, call);
        drbdadm.down(volume, call);
        // Rebuild the layer, because the disk's path may now lead to another device.
        local.layer(volume).remove(call);
        requireDisk(volume, up(volume, call));
    }

    /**
     * Marks the replica for a full resync. Takes the resource down first, because DRBD refuses to invalidate a resource
     * that is up without a peer.
     */
    private void giveUp(Volume volume, Call call) throws HostException {
        if (volume.managedDrbd().isPresent()) {
            // With new metadata, DRBD accepts a resync from any primary.
            writeMetadata(volume, false, call);
            return;
        }
        drbdadm.run(volume, call, "down");
        drbdadm.run(volume, call, "invalidate");
        up(volume, call);
        DrbdSettings settings = drbdadm.configured(volume, call);
        if (settings.version9()) {
            // Also pass --discard-my-data, because DRBD 9 detects a split brain from the generation identifiers even if
            // one disk is Inconsistent.
            drbdadm.onReplica(volume, call, "connect", "--discard-my-data");
            invitation.onConnecting(true);
            if (settings.peers().size() > 1) {
                // Reconnect the other peers.
                drbdadm.run(volume, call, "adjust");
            }
        }
    }

    private void connect(Volume volume, Call call) throws HostException {
        if (up(volume, call).isStandAlone()) {
            invitation.onConnecting(false);
            link.publish(volume);
            drbdadm.run(volume, call, "adjust");
        }
    }

    private void startOrStop(Volume volume, Call call) throws HostException {
        try {
            requireDisk(volume, up(volume, call));
        } catch (HostException e) {
            try {
                if (drbdadm.is(volume, DrbdStatus::isDetached, call)) {
                    drbdadm.run(volume, call, "down");
                }
            } catch (HostException cleanup) {
                e.addSuppressed(cleanup);
            }
            throw e;
        }
    }

    private static void requireDisk(Volume volume, DrbdStatus now) throws HostException {
        if (now.isDetached()) {
            throw new HostException("the disk of volume " + volume.name() + " has failed");
        }
    }

    /** The metadata is written before the ID changes, because new metadata accepts any ID. */
    private void yieldNodeId(Volume volume, int primary, Call call) throws HostException {
        // Discard the older copy, because its metadata has the former node ID.
        older.forget(volume, call);
        writeMetadata(volume, false, call);
        StateFiles.write(local.nodeIdFile(), String.valueOf(1 - primary));
        connect(volume, call);
    }

    private void recover(Volume volume) throws HostException {
        local.suspension("frozen").recover();
        local.suspension("paused").recover();
        try {
            link.publish(volume);
        } finally {
            local.layer(volume).recover(Call.within(RECOVERY));
        }
    }

    /** Removes the recorded volume's layer. Without a record, any leftover layer is named after {@code volume}. */
    private void removeLayer(Volume volume, Call call) throws HostException {
        Volume former = local.recorded().orElse(volume);
        older.forget(former, call);
        local.layer(former).remove(call);
    }

    private void eraseMetadata(Backing backing, Call call) throws HostException {
        exec.need(
                call, "wipefs", "--all", "--types", "drbd", "--", backing.path().toString());
        if (backing.signatures(exec, call).isEmpty()) {
            // The rest of the metadata would keep a disk that never received a file system from counting as blank.
            new DiskSamples(backing).eraseFrom(ManagedDrbd.capacity(backing.bytes()), call);
        }
    }

    private void forget(Volume volume, Call call) throws HostException {
        Volume former = local.recorded().orElse(volume);
        files.unpublish(volume);
        tunnel.remove(former, call);
        if (!DrbdFacts.isSameResource(former, volume)) {
            files.forgetSecret(file.group, former);
        }
        for (Marker marker : Marker.values()) {
            file.marker(marker).clear();
        }
        errors.forget();
        StateFiles.delete(local.nodeIdFile());
        file.forget();
        local.keeping().clear();
        local.forget();
    }

    /** The range may contain the metadata, so DRBD first moves the metadata to the end of the disk. */
    private void zero(DrbdFacts facts, long from, long to, Call call) throws HostException {
        Volume volume = facts.volume();
        Backing disk = local.lowerDevice(volume);
        long bytes = facts.status().orElseThrow().bytes();
        if (bytes == 0 || ManagedDrbd.capacity(disk.bytes()) < to) {
            throw new HostException("DRBD cannot grow volume " + volume.name() + " from " + bytes + " to " + to
                    + " bytes on a device of " + disk.bytes());
        }
        if (!endsWithMetadata(disk, call)) {
            setSize(volume, bytes, call);
            if (!endsWithMetadata(disk, call)) {
                LOG.warn(
                        "DRBD has not moved the metadata of {}, so the next scrub may find differences in the new range",
                        volume.name());
                return;
            }
        }
        String path = disk.path().toString();
        exec.need(call, "fallocate", "--zero-range", "--offset=" + from, "--length=" + (to - from), path);
    }

    private boolean endsWithMetadata(Backing disk, Call call) throws HostException {
        String identifiers = drbdadm.onReplica(disk.volume(), call, "get-gi");
        return DrbdSuperblock.read(exec, disk, call)
                .filter(block -> block.isOf(identifiers))
                .isPresent();
    }

    /** Resizes with drbdsetup, because drbdadm allows only 5 s for rewriting the bitmap. */
    private void setSize(Volume volume, long bytes, Call call) throws HostException {
        String minor = String.valueOf(volume.managedDrbd().orElseThrow().minor());
        exec.need(call, "drbdsetup", "resize", minor, "--size=" + (bytes >> 10) + "k", "--assume-clean");
        // Record the metadata's new position. Ignore a failure, as drbdadm does.
        exec.run(call, "drbdsetup", "check-resize", minor);
    }

    /** Runs without the lock, because it waits for the other appliance. */
    private void resize(Volume volume, Call call) throws HostException {
        if (volume.managedDrbd().isPresent()) {
            lock.run(() -> link.publish(volume));
            setSize(volume, ManagedDrbd.deviceBytes(volume.bytes()), call);
        } else {
            // Use --assume-clean, because synchronizing the unused space would make the replica inconsistent for hours.
            drbdadm.run(volume, call, "--", "--assume-clean", "resize");
        }
        String doing = "waiting for DRBD resource " + Drbdadm.resource(volume) + " to grow";
        Poll.Condition grown = () -> drbdadm.is(volume, now -> now.bytes() >= volume.bytes(), call);
        Poll.every(Duration.ofMillis(100)).until(call.atMost(Duration.ofSeconds(10)), doing, grown);
    }
}
