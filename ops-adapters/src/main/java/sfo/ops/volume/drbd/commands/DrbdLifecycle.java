package sfo.ops.volume.drbd.commands;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.IoCounters;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.HoldMemory;
import sfo.ops.volume.drbd.facts.Invitation;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdSettings;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/** Starts a resource, and replaces its metadata. */
public record DrbdLifecycle(
        Exec exec,
        Drbdadm drbdadm,
        RecordFile file,
        DrbdDisk local,
        Invitation invitation,
        HoldMemory hold,
        DiskErrors errors,
        DrbdLink link,
        DrbdProtection protection,
        DrbdOlderCopy older) {
    private static final Duration RECOVERY = Duration.ofSeconds(5);

    /** @param consistent whether the disk holds the volume; otherwise the first connection overwrites it */
    public void writeMetadata(Volume volume, boolean consistent, Call call) throws HostException {
        // Load the module first, because drbdadm chooses the metadata format by the module's version.
        exec.run(call, "modprobe", "drbd");
        if (drbdadm.status(volume, call).isPresent()) {
            drbdadm.down(volume, call);
        }
        hold.onSet(false);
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
    public DrbdStatus up(Volume volume, Call call) throws HostException {
        if (local.backing(volume).isPresent()
                && file.marker(Marker.UNINITIALIZED).isSet()) {
            local.requireSame(volume, call);
            writeMetadata(
                    volume,
                    !List.of(Sync.NEW, Sync.INCONSISTENT).contains(file.need().sync()),
                    call);
            file.marker(Marker.UNINITIALIZED).clear();
        }
        Optional<DrbdStatus> now = drbdadm.status(volume, call);
        if (now.isEmpty()) {
            protection.whileDown(volume, call);
            if (local.backing(volume).isPresent()) {
                protection.beforeWrites();
                older.finishRestore(volume, call);
            }
            start(volume, call);
            now = drbdadm.status(volume, call);
        }
        return now.orElseThrow(() -> new HostException("DRBD resource " + Drbdadm.resource(volume)
                + " failed to come up; run: drbdadm up " + Drbdadm.resource(volume)));
    }

    /** The steps of {@code drbdadm up}, without the connection. */
    private void start(Volume volume, Call call) throws HostException {
        hold.onSet(false);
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
    DrbdStatus reattach(Volume volume, Call call) throws HostException {
        drbdadm.onRetried();
        local.requireSame(volume, call);
        drbdadm.down(volume, call);
        // Rebuild the layer, because the disk's path may now lead to another device.
        local.layer(volume).remove(call);
        return up(volume, call);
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

    public void connect(Volume volume, Call call) throws HostException {
        if (up(volume, call).isStandAlone()) {
            invitation.onConnecting(false);
            link.publish(volume);
            drbdadm.run(volume, call, "adjust");
        }
    }

    void startOrStop(Volume volume, Call call) throws HostException {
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

    static void requireDisk(Volume volume, DrbdStatus now) throws HostException {
        if (now.isDetached()) {
            throw new HostException("the disk of volume " + volume.name() + " has failed");
        }
    }

    /** The metadata is written before the ID changes, because new metadata accepts any ID. */
    void yieldNodeId(Volume volume, int primary, Call call) throws HostException {
        // Discard the older copy, because its metadata has the former node ID.
        older.forget(volume, call);
        writeMetadata(volume, false, call);
        DrbdFiles.write(local.nodeIdFile(), String.valueOf(1 - primary));
        connect(volume, call);
    }

    /** Ends interrupted suspensions, and writes the resource file of a managed volume, which a reboot removes. */
    public void recover() throws HostException {
        Volume volume = file.need().volume();
        if (local.backing(volume).isPresent()) {
            local.suspension("frozen").recover();
            local.suspension("paused").recover();
            try {
                link.publish(volume);
            } finally {
                local.layer(volume).recover(Call.within(RECOVERY));
            }
        }
    }
}
