package sfo.ops.volume.drbd.provisioning;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DeviceGrowth;
import sfo.ops.volume.Growth;
import sfo.ops.volume.drbd.commands.DrbdLink;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.kernel.DrbdSuperblock;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.engine.VolumeLock;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Volume;

/** Grows a DRBD resource whose backing devices have been enlarged. */
public record DrbdGrowth(
        Exec exec, Drbdadm drbdadm, VolumeLock lock, DrbdDisk local, DrbdLink link, DrbdProvisioning provisioning)
        implements DeviceGrowth {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdGrowth.class);

    /** Internal metadata has one bit for each 4 KiB of the device, and a fixed part. */
    private static final long BYTES_PER_BITMAP_BYTE = 32_768;

    private static final long FIXED_METADATA = 40 << 10;

    @Override
    public void check(String group, Volume volume, Call call) throws HostException {
        if (volume.managedDrbd().isPresent()) {
            provisioning.requireCapacity(volume);
            DrbdProvisioning.requireMemory(volume);
            if (drbdadm.reported().filter(DrbdStatus::isVerifying).isPresent()) {
                throw new HostException("DRBD cannot grow volume " + volume.name()
                        + " while it verifies the disks; for the progress, run: drbdadm status "
                        + Drbdadm.resource(volume));
            }
            return;
        }
        Path disk = Path.of(drbdadm.run(volume, call, "sh-ll-dev"));
        boolean internal = drbdadm.run(volume, call, "sh-md-idx").equals("internal");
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
        if (local.backing(volume).isPresent()) {
            lock.run(() -> {
                local.layer(volume).fit(call);
                zeroNewRange(volume, prepared, call);
            });
        }
    }

    /**
     * Zeroes the added range, because an online verify compares unused blocks too. The range may contain the metadata,
     * so DRBD first moves the metadata to the end of the disk. A spare receives the range with its next resync.
     */
    private void zeroNewRange(Volume volume, long prepared, Call call) throws HostException {
        Optional<DrbdStatus> now = drbdadm.status(volume, call);
        if (DrbdFacts.hasSpares(volume)
                && now.filter(status -> status.isPrimary() || status.isConnected())
                        .isEmpty()) {
            return;
        }
        if (now.isEmpty() || !now.get().isEqual()) {
            throw new HostException(
                    "the replica of volume " + volume.name() + " is not up to date; repeat the command when it is");
        }
        long from = Math.max(now.get().bytes(), ManagedDrbd.deviceBytes(prepared));
        long to = ManagedDrbd.deviceBytes(volume.bytes());
        if (from >= to) {
            return;
        }
        Backing disk = local.lowerDevice(volume);
        if (now.get().bytes() == 0 || ManagedDrbd.capacity(disk.bytes()) < to) {
            throw new HostException("DRBD cannot grow volume " + volume.name() + " from "
                    + now.get().bytes() + " to " + to + " bytes on a device of " + disk.bytes());
        }
        if (!endsWithMetadata(disk, call)) {
            setSize(volume, now.get().bytes(), call);
            if (!endsWithMetadata(disk, call)) {
                LOG.warn(
                        "DRBD has not moved the metadata of {}, so the next scrub may find differences in the new range",
                        volume.name());
                return;
            }
        }
        exec.need(
                call,
                "fallocate",
                "--zero-range",
                "--offset=" + from,
                "--length=" + (to - from),
                disk.path().toString());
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

    @Override
    public void resize(String group, Volume volume, Growth.Replica replica, Call call) throws HostException {
        if (bytes(volume, call) >= volume.bytes()) {
            return;
        }
        if (volume.managedDrbd().isPresent()) {
            // Confirm that the replica has stored the new size, so that it never reattaches its disk with the old size.
            replica.confirm();
            lock.run(() -> link.publish(volume));
            setSize(volume, ManagedDrbd.deviceBytes(volume.bytes()), call);
        } else {
            // Use --assume-clean, because synchronizing the unused space would make the replica inconsistent for hours.
            drbdadm.run(volume, call, "--", "--assume-clean", "resize");
        }
        Poll.every(Duration.ofMillis(100))
                .until(
                        call.atMost(Duration.ofSeconds(10)),
                        "waiting for DRBD resource " + Drbdadm.resource(volume) + " to grow",
                        () -> bytes(volume, call) >= volume.bytes());
    }

    private long bytes(Volume volume, Call call) throws HostException {
        return drbdadm.status(volume, call).map(DrbdStatus::bytes).orElse(0L);
    }
}
