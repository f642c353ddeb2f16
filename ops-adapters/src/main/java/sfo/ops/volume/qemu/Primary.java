package sfo.ops.volume.qemu;

import java.util.Map;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.Namespace;
import sfo.ops.network.PathMtu;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.PrimaryRole;
import sfo.ops.volume.qemu.link.RetryPause;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/** The mirror operations on the primary. Call with the {@link QemuVolume} locked. */
final class Primary {
    private Primary() {}

    static void connect(
            QemuMirror mirror,
            QemuVolume side,
            Volume volume,
            Claim claim,
            Target target,
            boolean equal,
            Mirror.OtherSide other,
            Call call)
            throws HostException {
        side.examine(call);
        MirrorRecord record = side.needRecord();
        if (record.role() != Role.PRIMARY || !side.coreDaemon.running()) {
            throw new HostException("volume " + volume.name()
                    + " is not primary on this appliance, so it cannot be mirrored from here");
        }
        Claims.refuseStale(record, claim);
        boolean same = record.target().equals(Optional.of(target));
        if (same
                && (side.resyncing() || side.jobs.mirror(call) != MirrorJobs.Mirroring.NONE)
                && record.sync() != Sync.SOLO) {
            return;
        }
        if (record.sync() == Sync.BLOCKED) {
            throw new HostException("writes to volume " + volume.name() + " are waiting for "
                    + record.target().map(Target::host).orElse("the replica")
                    + "; the volume cannot be mirrored to another replica until they are delivered (policy BLOCK)");
        }
        if (same && volume.onLinkLoss() == Volume.LinkLoss.BLOCK) {
            throw new HostException(
                    "volume " + volume.name() + " has been standalone since " + record.since() + ", and "
                            + target.host() + " still offers the previous export; close that target, then reopen it");
        }
        if (!equal) {
            Map<String, Long> bitmaps = side.core.bitmaps(call);
            boolean whole = Secondary.base(target)
                    .map(QemuVolume::bitmap)
                    .filter(bitmaps::containsKey)
                    .isEmpty();
            new QemuHealth(mirror, side, volume).needReadable(whole, call);
            refuseAnotherStall(mirror, side, target, call);
        }
        if (!equal && record.sync() == Sync.REPLICATING) {
            side.vote.awaitRelease();
        }
        side.stalls.reset();
        if (side.core.bytes(call) < volume.bytes()) {
            // The link broke before the volume had grown, so restart the daemon with the new size. The restart loses
            // the bitmaps, so the resync compares the copies.
            side.stopResync(call);
            side.jobs.endJobs(call);
            side.save(record.of(volume));
            side.frozen.during(call, () -> {
                side.core.stopExport(call);
                new PrimaryAdapter(mirror).serve(side, volume, call);
                return volume;
            });
        }
        begin(mirror, side, record.of(volume).under(claim), target, equal, other, call);
    }

    /**
     * Refuses a resync that is unlikely to finish, because it would stall clients again and leave the replica unusable.
     */
    private static void refuseAnotherStall(QemuMirror mirror, QemuVolume side, Target target, Call call)
            throws HostException {
        if (side.stalls.stalledRecently(System.nanoTime())) {
            Optional<String> fault =
                    PathMtu.fault(mirror.exec(), Namespace.OWN, Cidr.literal("replica", target.host()), call);
            if (fault.isPresent()) {
                throw new HostException(fault.get());
            }
        }
        if (side.retries.shouldPause(System.nanoTime())) {
            throw new HostException("the resync failed repeatedly; the next attempt follows within "
                    + RetryPause.LONGEST.toSeconds() + " s");
        }
        if (side.stalls.shouldPause(System.nanoTime())) {
            throw new HostException("the replica stalled repeatedly; the next attempt follows within a minute");
        }
    }

    private static void begin(
            QemuMirror mirror,
            QemuVolume side,
            MirrorRecord record,
            Target target,
            boolean equal,
            Mirror.OtherSide other,
            Call call)
            throws HostException {
        Volume volume = record.volume();
        boolean block = volume.onLinkLoss() == Volume.LinkLoss.BLOCK;
        side.stopResync(call);
        side.jobs.endJobs(call);
        boolean held = side.vote.onNewLink();
        long wait = block || held ? CoreDaemon.FOREVER_SECONDS : Timings.WRITE_HOLD.toSeconds();
        mirror.instant().mend(side);
        side.core.connectRemote(target, wait, call);
        Secondary.boundSilence(side);
        if (!equal) {
            askFor(other, side, call);
        }
        String session = Secondary.session(target);
        Optional<String> base = Secondary.base(target);
        Optional<String> since = equal ? Optional.empty() : base.map(QemuVolume::bitmap);
        Map<String, Long> remembered = side.core.bitmaps(call);
        for (String bitmap : remembered.keySet()) {
            if (!since.equals(Optional.of(bitmap))) {
                side.core.dropBitmap(bitmap, call);
            }
        }
        boolean compares = since.isPresent() && !remembered.containsKey(since.get());
        if (compares) {
            side.core.addBitmap(Resync.DIFFERENT, call);
        } else if (since.isPresent()) {
            side.core.copyBitmap(since.get(), Resync.DIFFERENT, call);
        }
        side.core.addBitmap(QemuVolume.bitmap(session), call);
        MirrorRecord next = record.linked(session, base.orElse(""), Optional.of(target));
        if (next.sync() != Sync.SYNCING) {
            next = next.as(Role.PRIMARY, Sync.SYNCING, next.sync() == Sync.SOLO ? next.since() : side.lastAlive(next));
        }
        side.save(next);
        if (compares || (!equal && since.isEmpty())) {
            side.protection.changes.reset();
        }
        if (since.isPresent()) {
            Optional<Differences> differences = compares
                    ? Optional.of(new Differences(mirror.backing(side.group, volume), side.errors, other))
                    : Optional.empty();
            Resync resync = new Resync(mirror.exec(), side, next, differences);
            side.resync(resync);
            resync.start();
        } else {
            side.jobs.startMirror(!equal, volume.mode(), call);
            side.examine(call);
        }
    }

    private static void askFor(Mirror.OtherSide other, QemuVolume side, Call call) throws HostException {
        try {
            other.begins();
        } catch (HostException e) {
            side.core.dropRemote(call);
            throw e;
        }
    }

    static void disconnect(QemuVolume side, Call call) throws HostException {
        side.examine(call);
        MirrorRecord record = side.needRecord();
        if (record.role() != Role.PRIMARY || !side.coreDaemon.running() || record.sync() == Sync.LOST) {
            return;
        }
        if (side.vote.isLost()) {
            // Releasing is safe here: if the volume still has clients, the caller has already waited for the write hold
            // to be released.
            release(side, record.session(), true, call);
            return;
        }
        if (record.sync() == Sync.BLOCKED) {
            throw new HostException("writes to volume " + side.name + " are waiting for "
                    + record.target().map(Target::host).orElse("the replica")
                    + " and cannot be delivered: repair the link first, or accept the loss of these writes");
        }
        boolean inOrder = record.sync() == Sync.REPLICATING;
        side.stopResync(call);
        if (inOrder && !side.core.bitmaps(call).containsKey(QemuVolume.ORDERLY)) {
            side.core.addBitmap(QemuVolume.ORDERLY, call);
        }
        side.save(record.in(Sync.SOLO, RecordStamps.now()));
        if (inOrder) {
            endMirror(side, call);
        }
        side.jobs.endJobs(call);
        side.core.dropRemote(call);
    }

    /** See {@link Mirror#endLink}. */
    static void endLink(
            QemuMirror mirror, QemuVolume side, String link, Optional<PrimaryRole.WhilePaused> first, Call call)
            throws HostException {
        side.examine(call);
        MirrorRecord record = side.needRecord();
        if (record.role() != Role.PRIMARY || !record.session().equals(link) || record.sync() == Sync.SOLO) {
            return;
        }
        Optional<Target> paused = side.replicatesTo().filter(any -> first.isPresent());
        if (paused.isPresent()) {
            mirror.instant().cut(side, paused.get());
        }
        if (first.isPresent()) {
            first.get().run();
        }
        if (paused.isPresent() || side.vote.isLost()) {
            side.vote.onLink(true);
            side.save(record.in(Sync.SOLO, RecordStamps.now()));
            side.endLink(call);
        } else {
            disconnect(side, call);
        }
        side.vote.release();
    }

    /**
     * Stops the mirror. A time limit is needed with a write hold: if the link broke now, the last flush would wait
     * forever.
     */
    private static void endMirror(QemuVolume side, Call call) throws HostException {
        boolean bounded = side.needRecord().volume().onLinkLoss() == Volume.LinkLoss.SOLO
                && !side.needRecord().volume().mirrorsAsynchronously();
        try {
            side.jobs.endMirror(bounded ? Call.within(Timings.PRIMARY_TIMEOUT.plus(Timings.WRITE_HOLD)) : call);
        } catch (HostException e) {
            if (bounded) {
                side.endLink(call);
            }
            throw e;
        }
    }

    /** See {@link Mirror#releaseWrites}. */
    static void release(QemuVolume side, String link, boolean discardable, Call call) throws HostException {
        side.examine(call);
        MirrorRecord record = side.needRecord();
        if (record.role() != Role.PRIMARY || !record.session().equals(link)) {
            return;
        }
        if (side.vote.isLost() && side.coreDaemon.running()) {
            side.goesAlone();
            side.save(record.in(discardable ? Sync.LOST : Sync.SOLO, side.lastAlive(record)));
            side.endLink(call);
        }
        side.vote.release();
    }

    /** Releases the writes that the policy BLOCK is holding for a replica that no longer exists. */
    static void stopWaiting(QemuVolume side, Call call) throws HostException {
        side.examine(call);
        if (side.needRecord().sync() == Sync.BLOCKED) {
            side.vote.awaitRelease();
        }
        MirrorRecord record = side.needRecord();
        if (record.sync() == Sync.BLOCKED) {
            side.save(record.in(Sync.SOLO, record.since()));
            side.jobs.endJobs(call);
            side.core.dropRemote(call);
        }
    }
}
