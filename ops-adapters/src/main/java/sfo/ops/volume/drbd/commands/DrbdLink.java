package sfo.ops.volume.drbd.commands;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.HoldMemory;
import sfo.ops.volume.drbd.facts.Invitation;
import sfo.ops.volume.drbd.kernel.Attempt;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.kernel.WireGuardDevice;
import sfo.ops.volume.drbd.kernel.WireGuardDevice.End;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Volume;

/**
 * Writes a managed resource's file, which names the one member to which it connects. DRBD accepts a connection from any
 * address, so each pair of members in a group with spares has its own secret.
 */
public final class DrbdLink {
    private static final Duration ADDRESS_TIMEOUT = Duration.ofSeconds(10);

    private final Exec exec;
    private final Drbdadm drbdadm;
    private final DrbdFiles files;
    private final RecordFile file;
    private final DrbdDisk local;
    private final Invitation invitation;
    private final HoldMemory hold;

    /** The member to connect to; empty until a primary or a target has named one. */
    private Optional<String> peer = Optional.empty();

    /** The members' mirror addresses when the kernel's connection was last compared with them. */
    private Map<String, String> addresses = Map.of();

    public DrbdLink(
            Exec exec,
            Drbdadm drbdadm,
            DrbdFiles files,
            RecordFile file,
            DrbdDisk local,
            Invitation invitation,
            HoldMemory hold) {
        this.exec = exec;
        this.drbdadm = drbdadm;
        this.files = files;
        this.file = file;
        this.local = local;
        this.invitation = invitation;
        this.hold = hold;
    }

    /** Brings the files of a managed resource up to date. */
    public void publish(Volume given) throws HostException {
        if (local.backing(given).isPresent()) {
            Optional<Boolean> tunnelled = files.publishesTunnel(given);
            // A stored plan or record can date from before the volume was encrypted.
            Volume volume = tunnelled.orElse(false) ? given.withTunnel() : given;
            if (volume.hasTunnel() && !tunnelled.orElse(true)) {
                // End the unencrypted connection first, because DRBD 8.4 finds it by the addresses in the file.
                hangUpIfUp(volume, Call.within(ADDRESS_TIMEOUT));
            }
            new DrbdFailureHandler(files, file, volume).publish();
            files.publish(
                    file.group,
                    volume,
                    new DrbdFiles.Local(peer, local.layer(volume).device(), hold.isArmed(), local.nodeId(volume)));
            if (volume.hasTunnel()) {
                End end = End.of(files.self(), files.publishedPeer(volume).orElseThrow());
                new WireGuardDevice(exec, volume.port()).assignAddress(end, Call.within(ADDRESS_TIMEOUT));
            }
        }
    }

    public void addLayer(Volume volume, Call call) throws HostException {
        if (local.backing(volume).isPresent()) {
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
    public void pairWith(Volume volume, String member, Call call) throws HostException {
        if (volume.managedDrbd().isEmpty() || !files.isPeer(volume, member)) {
            return;
        }
        if (!files.publishedPeer(volume).equals(Optional.of(member))) {
            hangUpIfUp(volume, call);
        }
        peer = Optional.of(member);
    }

    public boolean haveAddressesChanged() {
        return !files.addresses().get().equals(addresses);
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
}
