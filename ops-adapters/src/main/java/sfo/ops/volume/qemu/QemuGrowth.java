package sfo.ops.volume.qemu;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DeviceGrowth;
import sfo.ops.volume.Growth;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.ResyncRules;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource.PrimaryVolume;

/**
 * Grows a volume of the built-in mirror. QEMU cannot resize a node that is exported or mirrored, so both core daemons are
 * restarted while writes are paused. No write is acknowledged in between, so the copies stay equal and need no resync.
 */
public record QemuGrowth(QemuMirror mirror) implements DeviceGrowth {
    /** How long after the link has ended a replica may still be reopened as identical to its primary. */
    private static final Duration FRESH = Duration.ofSeconds(5);

    @Override
    public void check(String group, Volume volume, Call call) throws HostException {
        mirror.with(group, volume.name(), side -> {
            long current = side.needRecord().volume().bytes();
            mirror.guard(side, volume.withBytes(current)).verify(call);
            Backing backing = mirror.backing(group, volume);
            if (backing.isDevice()) {
                backing.needLargeEnough();
                return;
            }
            try {
                long free = Files.getFileStore(backing.path()).getUsableSpace();
                if (free < volume.bytes() - current) {
                    throw new HostException(backing.path() + " needs " + ((volume.bytes() - current) >> 20)
                            + " MiB more, but its file system has " + (free >> 20) + " MiB free");
                }
            } catch (IOException e) {
                throw new HostException("cannot determine the free space for " + backing.path() + ": " + e, e);
            }
        });
    }

    /** Enlarges the backing. The new part of a device is zeroed, so that a scrub finds it equal on both appliances. */
    @Override
    public void prepare(String group, Volume volume, long prepared, Call call) throws HostException {
        mirror.with(group, volume.name(), side -> {
            Volume current = side.needRecord().volume();
            mirror.guard(side, volume.withBytes(current.bytes())).verify(call);
            Backing backing = mirror.backing(group, volume);
            long from = CoreDaemon.inWholeSectors(Math.max(current.bytes(), prepared));
            side.protection.write(backing, call, () -> extend(side, backing, from, call));
        });
    }

    private void extend(QemuVolume side, Backing backing, long from, Call call) throws HostException {
        Volume volume = backing.volume();
        if (!backing.isDevice()) {
            backing.make();
            Reservation reservation = mirror.reservation(side, volume);
            if (reservation.isHeld()) {
                reservation.make(call);
            }
        } else if (from < volume.bytes()) {
            mirror.exec()
                    .need(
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

    @Override
    public void resize(String group, Volume volume, Growth.Replica replica, Call call) throws HostException {
        QemuVolume side = mirror.side(group, volume.name());
        mirror.with(group, volume.name(), locked -> resumeInterruptedPause(locked, true, call));
        if (side.core.bytes(call) < volume.bytes()) {
            replica.confirm();
            mirror.with(group, volume.name(), locked -> {
                needReplicating(locked, call);
                locked.frozen.during(call, () -> restartBothSides(locked, volume, replica, call));
            });
        }
        mirror.with(group, volume.name(), locked -> {
            needReplicating(locked, call);
            locked.front.resize(volume.bytes(), call);
        });
    }

    /** @param holdFirst whether the write hold has yet to pass, because the link may have just ended */
    private void resumeInterruptedPause(QemuVolume side, boolean holdFirst, Call call) throws HostException {
        MirrorRecord record = side.needRecord();
        if (record.role() != Role.PRIMARY || !side.front.isPresent()) {
            throw new HostException("volume " + side.name + " is not served on this appliance");
        }
        if (!side.front.running() || !side.coreDaemon.running() || !side.core.servesFront(call)) {
            if (holdFirst) {
                awaitWriteHold(side, System.nanoTime());
            }
            new PrimaryAdapter(mirror)
                    .apply(
                            new PrimaryVolume(
                                    side.group, record.volume(), record.claim().appliance(), record.claim()),
                            call);
        }
    }

    /** Lets the write hold pass, if an automatic failover relies on it instead of the replica vote (I4). */
    private static void awaitWriteHold(QemuVolume side, long linkEndedAt) throws HostException {
        if (side.hold.isSet() && side.vote.state(Role.PRIMARY, side.needRecord().sync()) == Hold.OFF) {
            long end = linkEndedAt + Timings.WRITE_HOLD.toNanos();
            while (end - System.nanoTime() > 0) {
                LockSupport.parkNanos(end - System.nanoTime());
            }
        }
    }

    private static void needReplicating(QemuVolume side, Call call) throws HostException {
        side.examine(call);
        MirrorRecord record = side.needRecord();
        if (record.role() != Role.PRIMARY || record.sync() != Sync.REPLICATING) {
            throw new HostException("its replica is not up to date; see: sfo cdp show " + side.group);
        }
    }

    private Target restartBothSides(QemuVolume side, Volume volume, Growth.Replica replica, Call call)
            throws HostException {
        MirrorRecord before = side.needRecord();
        OptionalLong unlinkedSince = OptionalLong.empty();
        try {
            side.core.stopExport(call);
            needReplicating(side, call);
            Primary.disconnect(side, true, call);
            unlinkedSince = OptionalLong.of(System.nanoTime());
            side.save(side.needRecord().of(volume));
            mirror.startCore(side, volume, call);
            side.core.addBitmap(Bitmaps.since(before.session()), call);
            Target target = replica.reopen(before.session());
            unlinkedSince = OptionalLong.empty();
            Primary.connect(
                    mirror,
                    side,
                    new ResyncRules.Request(volume, before.claim(), target, true),
                    Mirror.OtherSide.EQUAL,
                    call);
            while (side.needRecord().sync() == Sync.SYNCING) {
                call.check("restarting the mirror of " + side.name);
                side.examine(call);
            }
            needReplicating(side, call);
            return target;
        } catch (HostException e) {
            long linkEndedAt = unlinkedSince.orElseGet(System::nanoTime);
            // As after any link failure, wait before writing standalone, so that the standby sees this appliance alive
            // after the link has ended.
            LockSupport.parkNanos(Timings.PRIMARY_TIMEOUT.toNanos());
            awaitWriteHold(side, linkEndedAt);
            side.goesAlone();
            throw e;
        } finally {
            resumeInterruptedPause(side, false, Call.within(Duration.ofSeconds(30)));
        }
    }

    /** See {@link Growth#reopen}. */
    public Target reopen(String group, Volume volume, Claim claim, String link, Call call) throws HostException {
        Target[] opened = new Target[1];
        mirror.with(group, volume.name(), side -> {
            side.examine(call);
            MirrorRecord record = side.needRecord();
            boolean whole = record.sync() == Sync.REPLICATING || record.sync() == Sync.LOST;
            boolean same = record.role() == Role.SECONDARY && record.session().equals(link);
            if (!whole || !same || side.lastAlive(record).plus(FRESH).isBefore(Instant.now())) {
                throw new HostException("the replica of volume " + side.name + " may no longer be up to date");
            }
            opened[0] = Secondary.open(mirror, side, volume, claim, true, call);
        });
        return opened[0];
    }
}
