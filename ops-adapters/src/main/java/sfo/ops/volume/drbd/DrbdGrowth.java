package sfo.ops.volume.drbd;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DeviceGrowth;
import sfo.ops.volume.Growth;
import sfo.protocol.model.Volume;

/** Grows a DRBD resource whose backing devices have been enlarged. */
public record DrbdGrowth(DrbdMirror mirror, Exec exec) implements DeviceGrowth {
    /** Internal metadata has one bit for each 4 KiB of the device, and a fixed part. */
    private static final long BYTES_PER_BITMAP_BYTE = 32_768;

    private static final long FIXED_METADATA = 40 << 10;

    @Override
    public void check(String group, Volume volume, Call call) throws HostException {
        if (volume.managedDrbd().isPresent()) {
            mirror.provisioning().requireCapacity(volume);
            if (mirror.side(group, volume.name())
                    .reported
                    .filter(DrbdStatus::isVerifying)
                    .isPresent()) {
                throw new HostException("DRBD cannot grow volume " + volume.name()
                        + " while it verifies the disks; for the progress, run: drbdadm status "
                        + DrbdVolume.resource(volume));
            }
            return;
        }
        Path disk = Path.of(DrbdVolume.admin(exec, volume, call, "sh-ll-dev"));
        boolean internal = DrbdVolume.admin(exec, volume, call, "sh-md-idx").equals("internal");
        long metadata = internal ? volume.bytes() / (BYTES_PER_BITMAP_BYTE - 1) + FIXED_METADATA : 0;
        try {
            new Backing(disk, volume.withBytes(volume.bytes() + metadata)).needLargeEnough();
        } catch (HostException e) {
            throw new HostException(
                    e.getMessage() + (internal ? " with DRBD's metadata" : "") + "; enlarge the device first", e);
        }
    }

    @Override
    public void prepare(String group, Volume volume, long prepared, Call call) throws HostException {
        DrbdVolume side = mirror.side(group, volume.name());
        synchronized (side) {
            if (side.backing(volume).isPresent()) {
                side.layer(volume).fit(call);
            }
        }
    }

    @Override
    public void resize(String group, Volume volume, Growth.Replica replica, Call call) throws HostException {
        if (bytes(group, volume, call) >= volume.bytes()) {
            return;
        }
        if (volume.managedDrbd().isPresent()) {
            replica.confirm(); // The resource must not attach its disk with the former size again.
            DrbdVolume side = mirror.side(group, volume.name());
            synchronized (side) {
                side.publish(volume);
            }
        }
        // Synchronizing the unused space would make the replica inconsistent for hours.
        DrbdVolume.admin(exec, volume, call, "--", "--assume-clean", "resize");
        Call patience = call.atMost(Duration.ofSeconds(10));
        while (bytes(group, volume, call) < volume.bytes()) {
            patience.check("waiting for DRBD resource " + DrbdVolume.resource(volume) + " to grow");
            LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
        }
    }

    private long bytes(String group, Volume volume, Call call) throws HostException {
        return mirror.side(group, volume.name())
                .status(volume, call)
                .map(DrbdStatus::bytes)
                .orElse(0L);
    }
}
