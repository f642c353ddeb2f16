package sfo.ops.volume.qemu;

import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.Namespace;
import sfo.ops.network.PathMtu;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.PrimaryRole;
import sfo.ops.volume.qemu.link.RetryPause;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.CopyFacts;
import sfo.ops.volume.qemu.rules.Decision;
import sfo.ops.volume.qemu.rules.PrimaryRules;
import sfo.ops.volume.qemu.rules.ResyncRules;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/**
 * Gathers the facts for {@link PrimaryRules} and {@link ResyncRules}, and acts on a primary's link. Call with the
 * {@link QemuVolume} locked.
 */
final class Primary {
    private Primary() {}

    static void connect(
            QemuMirror mirror, QemuVolume side, ResyncRules.Request request, Mirror.OtherSide other, Call call)
            throws HostException {
        side.examine(call);
        CopyFacts facts = side.facts();
        Volume volume = request.volume();
        Claims.refuseStale(facts.record(), request.claim());
        if (ResyncRules.isRepeated(facts, request)
                && (side.resyncing() || side.jobs.mirror(call).runs())) {
            return;
        }
        Optional<String> refusal = ResyncRules.refusal(facts, request);
        if (refusal.isPresent()) {
            throw new HostException(refusal.get());
        }
        if (!request.equal()) {
            boolean whole = ResyncRules.method(request, side.bitmaps(call)) != ResyncRules.Method.DELTA;
            new QemuHealth(mirror, side, volume).needReadable(whole, call);
            if (facts.record().sync() == Sync.BLOCKED) {
                // Clients already wait, and only the resync releases them.
                side.stalls.endPause();
            }
            refuseAnotherStall(mirror, side, request.target(), call);
            if (facts.record().sync() == Sync.REPLICATING) {
                side.vote.awaitRelease();
            }
        }
        side.stalls.reset();
        if (side.core.bytes(call) < volume.bytes()) {
            // The link broke before the volume had grown, so restart the daemon with the new size. The restart loses
            // the bitmaps, so the resync compares the copies.
            side.stopResync(call);
            side.jobs.endJobs(call);
            side.save(side.needRecord().of(volume));
            side.frozen.during(call, () -> {
                side.core.stopExport(call);
                new PrimaryAdapter(mirror).serve(side, volume, call);
                return volume;
            });
        }
        Decision decision = ResyncRules.begin(side.facts(), request, side.bitmaps(call));
        new DecisionExecutor(mirror, side, decision, other, call).run();
        if (!side.resyncing()) {
            side.examine(call);
        }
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

    static void openLink(QemuMirror mirror, QemuVolume side, Volume volume, Target target, Call call)
            throws HostException {
        boolean held = side.vote.onNewLink();
        boolean block = volume.onLinkLoss() == Volume.LinkLoss.BLOCK;
        long wait = block || held ? CoreDaemon.FOREVER_SECONDS : Timings.WRITE_HOLD.toSeconds();
        mirror.instant().mend(side);
        side.core.connectRemote(target, wait, call);
        Secondary.boundSilence(side);
    }

    /** @param unused whether no client can write to the volume */
    static void disconnect(QemuVolume side, boolean unused, Call call) throws HostException {
        side.examine(call);
        CopyFacts facts = side.facts();
        // An operator who enables the mirror again expects an attempt at once.
        side.stalls.endPause();
        boolean held = side.vote.isLost();
        boolean inOrder = facts.isRunningPrimary() && facts.record().sync() == Sync.REPLICATING && !held;
        side.execute(
                PrimaryRules.disconnect(facts, unused, held, inOrder ? side.bitmaps(call) : Bitmaps.UNKNOWN), call);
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
            side.execute(PrimaryRules.abandon(side.facts()), call);
        } else {
            disconnect(side, false, call);
        }
        side.vote.release();
    }

    /**
     * Stops the mirror. A time limit is needed with a write hold: if the link broke now, the last flush would wait
     * forever.
     */
    static void drainMirror(QemuVolume side, Volume volume, Call call) throws HostException {
        boolean bounded = volume.onLinkLoss() == Volume.LinkLoss.SOLO && !volume.mirrorsAsynchronously();
        try {
            side.jobs.endMirror(bounded ? Call.within(Timings.PRIMARY_TIMEOUT.plus(Timings.WRITE_HOLD)) : call);
        } catch (HostException e) {
            if (bounded) {
                side.endLink(call);
            }
            throw e;
        }
    }

    /** Releases the writes that the policy BLOCK is holding for a replica that no longer exists. */
    static void stopWaiting(QemuVolume side, Call call) throws HostException {
        side.examine(call);
        if (side.needRecord().sync() == Sync.BLOCKED) {
            side.vote.awaitRelease();
        }
        side.execute(PrimaryRules.stopWaiting(side.facts()), call);
    }
}
