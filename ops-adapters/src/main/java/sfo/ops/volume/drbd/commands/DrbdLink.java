package sfo.ops.volume.drbd.commands;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Suspension;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.Invitation;
import sfo.ops.volume.drbd.kernel.Attempt;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.kernel.WireGuardDevice;
import sfo.ops.volume.drbd.kernel.WireGuardDevice.End;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Upkeep;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * A managed resource's connection. Its file names the one member to which it connects. DRBD accepts a connection from any
 * address, so each pair of members in a group with spares has its own secret.
 *
 * <p>With the write hold (ADR 0011), which is {@code fencing resource-and-stonith}, the kernel freezes a primary that loses
 * its replica, until its writes are released or the replica reconnects. Fencing is enabled only while the replica is
 * connected, because DRBD would refuse to promote a disconnected resource that has it enabled.
 */
public final class DrbdLink {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdLink.class);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);
    private static final Duration ADDRESS_TIMEOUT = Duration.ofSeconds(10);

    private final Exec exec;
    private final Drbdadm drbdadm;
    private final DrbdFiles files;
    private final RecordFile file;
    private final DrbdDisk local;
    private final Invitation invitation;

    /** The member to connect to; empty until a primary or a target has named one. */
    private Optional<String> peer = Optional.empty();

    /** The members' mirror addresses when the kernel's connection was last compared with them. */
    private Map<String, String> addresses = Map.of();

    /** Whether the write hold is enabled in the kernel; empty until the setting has been read. */
    private Optional<Boolean> fencing = Optional.empty();

    /** Whether writes are to be held; empty until the agent has set it. */
    private Optional<Boolean> wanted = Optional.empty();

    /** The link on which the primary was last seen frozen. */
    private Optional<String> frozenLink = Optional.empty();

    private boolean unsupported;

    public DrbdLink(
            Exec exec, Drbdadm drbdadm, DrbdFiles files, RecordFile file, DrbdDisk local, Invitation invitation) {
        this.exec = exec;
        this.drbdadm = drbdadm;
        this.files = files;
        this.file = file;
        this.local = local;
        this.invitation = invitation;
    }

    /** Brings the files of a managed resource up to date. */
    public void publish(Volume given) throws HostException {
        if (files.isManaged(given)) {
            Optional<Boolean> tunnelled = files.publishesTunnel(given);
            // A stored plan or record can date from before the volume was encrypted.
            Volume volume = tunnelled.orElse(false) ? given.withTunnel() : given;
            if (volume.hasTunnel() && !tunnelled.orElse(true)) {
                // End the unencrypted connection first, because DRBD 8.4 finds it by the addresses in the file.
                hangUpIfUp(volume, Call.within(ADDRESS_TIMEOUT));
            }
            new DrbdFailureHandler(files, file, volume).publish();
            var here = new DrbdFiles.Local(peer, local.layer(volume).device(), holdsWrites(), local.nodeId(volume));
            files.publish(file.group, volume, here);
            if (volume.hasTunnel()) {
                End end = End.of(files.self(), files.publishedPeer(volume).orElseThrow());
                new WireGuardDevice(exec, volume.port()).assignAddress(end, Call.within(ADDRESS_TIMEOUT));
            }
        }
    }

    void addLayer(Volume volume, Call call) throws HostException {
        if (files.isManaged(volume)) {
            local.layer(volume).create(call);
            publish(volume);
        }
    }

    private void hangUpIfUp(Volume volume, Call call) throws HostException {
        Optional<DrbdStatus> now = drbdadm.status(volume, call);
        if (now.isPresent()) {
            hangUp(volume, now.get(), call);
        }
    }

    void hangUp(Volume volume, DrbdStatus now, Call call) throws HostException {
        invitation.onHungUp();
        if (!now.isStandAlone()) {
            // Without --force, a former primary that is still running would mark this replica outdated, and DRBD would
            // wait for a former primary that is down.
            drbdadm.onReplica(volume, call, "disconnect", "--force");
        }
    }

    /**
     * Reconnects and discards the local writes. DRBD copies only the blocks that either side wrote since they diverged.
     */
    public void discardOwnWrites(Volume volume, DrbdStatus now, Call call) throws HostException {
        hangUp(volume, now, call);
        publish(volume);
        if (volume.managedDrbd().isPresent() && files.isVersion9()) {
            // DRBD 9 would connect with the address and the secret of the earlier peer.
            for (String step : List.of("del-peer", "new-peer", "peer-device-options", "new-path")) {
                drbdadm.run(volume, call, step);
            }
        }
        drbdadm.onReplica(volume, call, "connect", "--discard-my-data");
        invitation.onConnecting(true);
    }

    /** Makes {@code member} the resource's peer, and ends any connection to another member. */
    void pairWith(Volume volume, String member, Call call) throws HostException {
        if (volume.managedDrbd().isEmpty() || !files.isPeer(volume, member)) {
            return;
        }
        if (!files.publishedPeer(volume).equals(Optional.of(member))) {
            hangUpIfUp(volume, call);
        }
        peer = Optional.of(member);
    }

    public Upkeep upkeep(boolean algorithmLeft, boolean verificationDue) {
        boolean moved = !files.addresses().get().equals(addresses);
        return new Upkeep(algorithmLeft, frozenLink, wantsHold() && !holdsWrites(), moved, verificationDue);
    }

    /** An error is only logged, because a replica that looks failed would block a failover. The next probe tries again. */
    void followAddresses(Volume volume, Call call) {
        Map<String, String> current = files.addresses().get();
        Attempt.run("update the addresses of " + Drbdadm.resource(volume), () -> {
            publish(volume);
            String pending = drbdadm.run(volume, call, "--dry-run", "adjust");
            // Detect an address change in the dry run's output. DRBD 8.4 would disconnect, because it identifies a
            // connection by its addresses. DRBD 9 would add a path. Skip a change that also adds a peer, because DRBD 9
            // cannot change its node IDs online.
            if (files.isVersion9()
                    ? pending.contains(" new-path ") && !pending.contains(" new-peer ")
                    : pending.contains(" disconnect ")) {
                drbdadm.run(volume, call, "adjust");
            }
            addresses = current;
        });
    }

    public boolean holdsWrites() {
        return fencing.orElse(false);
    }

    /** Discards the cached setting, because another program may have changed it. */
    public void rereadFencing() {
        fencing = Optional.empty();
    }

    /** A resource starts without the write hold. */
    void onStarting() {
        fencing = Optional.of(false);
    }

    public void wantHold(boolean hold) {
        wanted = Optional.of(hold);
    }

    private boolean wantsHold() {
        return wanted.orElse(holdsWrites());
    }

    public void onFrozen(Optional<String> session) {
        frozenLink = session;
    }

    /** Copies the kernel's setting to the resource file once, so that drbdadm cannot apply an outdated one from there. */
    public void readFencing(Volume volume, DrbdStatus now, Call call) throws HostException {
        if (fencing.isEmpty() && now.isDetached()) {
            // DRBD 8.4 stores the setting with the disk, so it cannot be read now. Assume the requested one.
            fencing = wanted.map(hold -> hold && now.isPrimary());
        } else if (fencing.isEmpty()) {
            fencing = Optional.of(drbdadm.running(volume, call).fences());
            publish(volume);
        }
    }

    /** Enables the write hold if it is wanted. Call only while the replica is connected and up to date. */
    void enableHold(Volume volume, DrbdStatus now, Call call) throws HostException {
        readFencing(volume, now, call);
        if (!wantsHold()) {
            disableHold(volume, now, call);
        } else if (!unsupported && !holdsWrites()) {
            setFencing(volume, true, call);
            if (!drbdadm.running(volume, call).fences()) {
                unsupported = true;
                LOG.warn("DRBD ignores the fencing option of {}, so it cannot hold writes", Drbdadm.resource(volume));
                setFencing(volume, false, call);
            }
        }
    }

    void disableHold(Volume volume, DrbdStatus now, Call call) throws HostException {
        readFencing(volume, now, call);
        if (!now.isDetached()) {
            setFencing(volume, false, call);
        }
    }

    private void setFencing(Volume volume, boolean hold, Call call) throws HostException {
        if (holdsWrites() != hold) {
            fencing = Optional.of(hold);
            try {
                publish(volume);
                String option = "--fencing=" + (hold ? "resource-and-stonith" : "dont-care");
                drbdadm.run(volume, call, "--", option, files.isVersion9() ? "net-options" : "disk-options");
            } catch (HostException e) {
                rereadFencing();
                throw e;
            }
        }
    }

    void resumeIo(Volume volume, Call call) throws HostException {
        drbdadm.run(volume, call, "resume-io");
        frozenLink = Optional.empty();
    }

    /** Suspends the resource's requests while the action runs. */
    public void whilePaused(Volume volume, Call call, VolumeLock.Action action) throws HostException {
        String resource = Drbdadm.resource(volume);
        // A freeze would wait for the replica, and resume-io for the freeze, so the pause would have no limit.
        List<String> suspend = files.freezesAtSuspension()
                ? List.of("drbdadm", "--", "--bdev-freeze=no", "suspend-io", resource)
                : List.of("drbdadm", "suspend-io", resource);
        var pause = new Suspension.Commands(suspend, List.of("drbdadm", "resume-io", resource), LONGEST_PAUSE);
        local.suspension("paused").during(pause, call, () -> {
            action.run();
            return volume;
        });
    }

    /** @param differs whether a verification has found differing blocks, which are copied only after a reconnect */
    public MirrorState describe(MirrorState state, Optional<DrbdStatus> now, boolean differs, boolean detached) {
        if (unsupported) {
            return state;
        }
        Hold steady = wantsHold() ? Hold.ON : Hold.OFF;
        // The kernel's setting matters only on a primary with a usable disk. Without one, a primary cannot acknowledge
        // a write that its replica lacks.
        if (now.filter(status -> status.isPrimary() && status.isConsistent()).isEmpty()) {
            return state.withHold(state.role() == Role.PRIMARY && !detached && wantsHold() ? Hold.STALE : steady);
        }
        if (state.sync() == Sync.BLOCKED) {
            return state.withHold(Hold.WAITING);
        }
        boolean asWanted = holdsWrites() == wantsHold() && (state.sync() == Sync.REPLICATING || !wantsHold());
        return state.withHold(asWanted && !differs ? steady : Hold.STALE);
    }
}
