package sfo.ops.volume.qemu.commands;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.volume.Backing;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.ErrorHold;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.facts.BackingGuard;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.WriteHold;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * Starts and stops one volume's daemons and exports.
 *
 * @param address this appliance's address in the storage network
 */
public record QemuDaemons(
        String address,
        RecordFile file,
        Path folder,
        CoreDaemon core,
        FrontEnd front,
        ErrorHold errorHold,
        WriteHold hold,
        QemuDisk local,
        BackingProtection protection,
        QemuLink link) {
    private static final Logger LOG = LoggerFactory.getLogger(QemuDaemons.class);

    /** A Unix socket's path is limited to 108 bytes, including the terminator. */
    private static final int LONGEST_SOCKET = 107;

    /** A daemon that takes longer than this to close its export is considered hung. */
    private static final Duration STOP = Duration.ofSeconds(1);

    /**
     * The longer limit during a resync, when the disk is busy and killing the daemon would lose the {@link OlderCopy}.
     */
    private static final Duration STOP_DURING_RESYNC = Duration.ofSeconds(10);

    /** Starts the core daemon. A running daemon is restarted only if the volume has grown and is not in use. */
    public void startCore(Volume volume, Call call) throws HostException {
        if (folder.resolve("front.qmp").toString().length() > LONGEST_SOCKET) {
            throw new HostException("the path of " + folder + " is too long to contain a Unix socket; expected at most "
                    + (LONGEST_SOCKET - 10) + " characters: choose a shorter run directory");
        }
        Volume sized = local.neverShrunk(volume);
        if (core.running() && core.bytes(call) < sized.bytes() && !core.servesFront(call)) {
            core.end(call);
        }
        Backing backing = local.backing(sized);
        boolean reserved = local.reservation(sized).isHeld();
        Map<String, String> environment = errorHold.environment(CoreDaemon.NODE, backing.path(), sized.bytes());
        protection.open(backing, call, () -> core.start(CoreDaemon.arguments(backing, reserved), environment, call));
    }

    void serve(Volume volume, Call call) throws HostException {
        hold.onRestart();
        startCore(volume, call);
        if (!core.servesFront(call)) {
            core.stopExport(call); // A killed agent may have left an export.
            removeSocket();
            core.exportUnix(front.socket(), call);
        }
        front.start(volume, call);
    }

    void restartAsReplica(Call call) throws HostException {
        Volume volume = file.need().volume();
        BackingGuard guard = local.guard(volume);
        boolean verified = guard.isOpenByDaemon();
        end(call);
        if (!verified) {
            guard.verify(call);
        }
        startCore(volume, call);
    }

    void end(Call call) throws HostException {
        takeDown(call);
        core.end(call);
        link.mend();
        removeSocket();
    }

    private void removeSocket() throws HostException {
        Io.TERSE.run("cannot remove " + front.socket(), () -> Files.deleteIfExists(front.socket()));
    }

    /**
     * Stops the front end.
     *
     * @throws HostException naming the mount point, if the volume is still mounted
     */
    void takeDown(Call call) throws HostException {
        List<Mounts.Mount> mounts = Mounts.of(front.disk());
        if (!mounts.isEmpty()) {
            throw new HostException("volume " + file.volume + " is still mounted at "
                    + mounts.get(0).point() + "; unmount it first: umount "
                    + mounts.get(0).point());
        }
        front.end(call);
    }

    void openExport(Volume volume, String name, Call call) throws HostException {
        hold.onRestart();
        startCore(volume, call);
        boolean writeThrough = volume.mode() == Volume.Mode.SYNCHRONOUS;
        String primary = file.need().claim().appliance();
        core.exportTcp(address, volume.port(), name, primary, writeThrough, call);
        core.boundSilence(file.volume);
    }

    /**
     * Closes the export. Kills the daemon if it hangs, as QEMU does after a primary's connection broke during the
     * handshake. Killing it loses only the {@link OlderCopy} of a running resync.
     */
    public void stopExport(Call call) throws HostException {
        if (core.running()) {
            boolean resyncing = file.record()
                    .filter(record -> record.sync() == Sync.INCONSISTENT)
                    .isPresent();
            try {
                core.stopExport(Call.within(resyncing ? STOP_DURING_RESYNC : STOP));
            } catch (HostException hangs) {
                LOG.warn("Killing the storage daemon of {}: {}", file, hangs.getMessage());
                core.kill(call);
            }
        }
    }

    void stopOutdatedDaemon(Call call) throws HostException {
        if (core.hasWorkingUpdate(call)) {
            core.end(call);
        }
    }

    void resumeTracking(Volume volume, String bitmap, Call call) throws HostException {
        startCore(volume, call);
        if (protection.isUnchanged() == Evidence.YES) {
            core.addBitmap(bitmap, call);
        }
    }
}
