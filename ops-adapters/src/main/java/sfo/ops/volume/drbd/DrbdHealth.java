package sfo.ops.volume.drbd;

import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.BlockStat;
import sfo.ops.volume.DiskProbe;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.VolumeHealth.Symptom;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Volume;

/** Diagnoses a DRBD volume from the kernel's last report, without waiting for the monitor of its {@link DrbdVolume}. */
final class DrbdHealth implements VolumeHealth {
    private final DrbdVolume side;
    private final Volume volume;
    private final Optional<DiskProbe> backing;
    private final VolumeHealth device;

    /** @param device diagnoses DRBD's own device */
    DrbdHealth(Exec exec, DrbdVolume side, Volume volume, VolumeHealth device) {
        this.side = side;
        this.volume = volume;
        this.backing = side.backing(volume).map(path -> new DiskProbe(exec, path));
        this.device = device;
    }

    @Override
    public Optional<Fault> diagnose(Symptom symptom, Call call) throws HostException {
        Optional<DrbdStatus> now = side.reported;
        if (now.isEmpty()) {
            return backing.flatMap(disk -> disk.inspect(volume));
        }
        DrbdStatus status = now.get();
        String disk = backing.map(probe -> "disk " + probe.path()).orElse("the disk") + " of volume " + volume.name();
        if (status.isPrimary() && !status.isConsistent() && status.peerHasEveryWrite()) {
            return Optional.of(Fault.Kind.DETACHED.fails(
                    volume.name(),
                    disk + (status.isDetached() ? " has failed" : " is being rebuilt")
                            + "; clients are served from the replica"));
        }
        if (status.isDetached() || (status.isPrimary() && !status.isConsistent())) {
            return Optional.of(
                    Fault.Kind.DISK.fails(volume.name(), disk + " has failed: DRBD reports " + status.disk()));
        }
        boolean progresses = backing.map(DiskProbe::hasProgressed).orElse(true);
        if ((symptom == Symptom.HANGS || symptom == Symptom.STUCK) && !progresses && waitsForDisk()) {
            return Optional.of(Fault.Kind.DISK.hangs(volume.name(), disk + " does not complete writes"));
        }
        return device.diagnose(symptom, call);
    }

    private boolean waitsForDisk() throws HostException {
        return side.layer(volume)
                .device()
                .or(() -> side.backing(volume))
                .flatMap(BlockStat::directory)
                .flatMap(BlockStat::read)
                .filter(stat -> stat.inFlight() > 0)
                .isPresent();
    }

    @Override
    public boolean waitsForReplica() {
        return side.reported
                .filter(status -> status.frozen() || !status.quorum())
                .isPresent();
    }

    /**
     * A hung disk is detached, so that the replica completes the requests. A primary without usable data fails them all.
     * DRBD stops the kernel if a detached disk completes a request later, so this is done only to release the volume.
     */
    @Override
    public boolean cutOff(Call call) throws HostException {
        synchronized (side) {
            Optional<DrbdStatus> now = side.status(volume, call).filter(DrbdStatus::isPrimary);
            if (now.isEmpty()) {
                return false;
            }
            if (now.get().isEqual() && isHung(call)) {
                side.detached.set();
                side.admin(volume, call, "detach", "--force");
            } else if (!now.get().isConsistent() && !now.get().isConnected()) {
                side.hold.thaw(volume, now.get(), call);
            }
        }
        return false; // Its local users must still be ended.
    }

    private boolean isHung(Call call) throws HostException {
        return diagnose(Symptom.HANGS, call)
                .filter(fault -> fault.kind() == Fault.Kind.DISK && fault.hangs())
                .isPresent();
    }
}
