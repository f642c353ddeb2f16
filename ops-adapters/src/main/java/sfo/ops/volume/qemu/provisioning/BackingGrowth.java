package sfo.ops.volume.qemu.provisioning;

import java.nio.file.Files;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.qemu.commands.BackingProtection;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.Reservation;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Volume;

/** Enlarges one volume's backing. */
public record BackingGrowth(Exec exec, RecordFile file, QemuDisk local, BackingProtection protection) {
    public void check(Volume volume, Call call) throws HostException {
        long current = file.need().volume().bytes();
        local.guard(volume.withBytes(current)).verify(call);
        Backing backing = local.backing(volume);
        if (backing.isDevice()) {
            backing.needLargeEnough();
            return;
        }
        Io.TYPED.run("cannot determine the free space for " + backing.path(), () -> {
            long free = Files.getFileStore(backing.path()).getUsableSpace();
            if (free < volume.bytes() - current) {
                throw new HostException(backing.path() + " needs " + ((volume.bytes() - current) >> 20)
                        + " MiB more, but its file system has " + (free >> 20) + " MiB free");
            }
        });
    }

    /** The new part of a device is zeroed, so that a scrub finds it equal on both appliances. */
    public void prepare(Volume volume, long prepared, Call call) throws HostException {
        Volume current = file.need().volume();
        local.guard(volume.withBytes(current.bytes())).verify(call);
        Backing backing = local.backing(volume);
        long from = CoreDaemon.inWholeSectors(Math.max(current.bytes(), prepared));
        protection.write(backing, call, () -> extend(backing, from, call));
    }

    private void extend(Backing backing, long from, Call call) throws HostException {
        Volume volume = backing.volume();
        if (!backing.isDevice()) {
            backing.make();
            Reservation reservation = local.reservation(volume);
            if (reservation.isHeld()) {
                reservation.make(call);
            }
        } else if (from < volume.bytes()) {
            exec.need(
                    call,
                    "fallocate",
                    "--zero-range",
                    "--offset",
                    Long.toString(from),
                    "--length",
                    Long.toString(volume.bytes() - from),
                    backing.path().toString());
        }
    }
}
