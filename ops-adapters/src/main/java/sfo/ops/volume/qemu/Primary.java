package sfo.ops.volume.qemu;

import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.network.Namespace;
import sfo.ops.network.PathMtu;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.PrimaryRole;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.qemu.commands.QemuHost;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.MirrorJobs;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.facts.RetryPause;
import sfo.ops.volume.qemu.facts.StallWatch;
import sfo.ops.volume.qemu.facts.VoteHold;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.Command;
import sfo.ops.volume.qemu.rules.CopyFacts;
import sfo.ops.volume.qemu.rules.GrowthRules;
import sfo.ops.volume.qemu.rules.PrimaryRules;
import sfo.ops.volume.qemu.rules.ResyncRules;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/** The agent's requests about a primary's link. Each gathers the facts, and runs a rule. Call with the volume locked. */
record Primary(
        Exec exec,
        RecordFile file,
        CoreDaemon core,
        MirrorJobs jobs,
        VoteHold vote,
        StallWatch stalls,
        RetryPause retries,
        QemuDisk local,
        QemuObserver observer,
        QemuHost host,
        QemuInspection inspection) {
    void connect(ResyncRules.Request request, Mirror.OtherSide other, Call call) throws HostException {
        inspection.examine(call);
        CopyFacts facts = observer.facts();
        Volume volume = request.volume();
        Claims.refuseStale(facts.record(), request.claim());
        if (ResyncRules.isRepeated(facts, request)
                && (host.isResyncing() || jobs.mirror(call).runs())) {
            return;
        }
        Optional<String> refusal = ResyncRules.refusal(facts, request);
        if (refusal.isPresent()) {
            throw new HostException(refusal.get());
        }
        if (!request.equal()) {
            boolean whole = ResyncRules.method(request, observer.bitmaps(call)) != ResyncRules.Method.DELTA;
            local.needReadable(volume, whole, call);
            if (facts.record().sync() == Sync.BLOCKED) {
                // Clients already wait, and only the resync releases them.
                stalls.endPause();
            }
            refuseAnotherStall(request.target(), call);
            if (facts.record().sync() == Sync.REPLICATING) {
                vote.awaitRelease();
            }
        }
        stalls.reset();
        if (core.bytes(call) < volume.bytes()) {
            host.execute(GrowthRules.catchUp(observer.facts(), volume), call);
        }
        Decision<Command> decision = ResyncRules.begin(observer.facts(), request, observer.bitmaps(call));
        host.execute(decision, volume, other, call);
        if (!host.isResyncing()) {
            inspection.examine(call);
        }
    }

    /**
     * Refuses a resync that is unlikely to finish, because it would stall clients again and leave the replica unusable.
     */
    private void refuseAnotherStall(Target target, Call call) throws HostException {
        if (stalls.stalledRecently(System.nanoTime())) {
            Optional<String> fault = PathMtu.fault(exec, Namespace.OWN, Cidr.literal("replica", target.host()), call);
            if (fault.isPresent()) {
                throw new HostException(fault.get());
            }
        }
        if (retries.shouldPause(System.nanoTime())) {
            throw new HostException("the resync failed repeatedly; the next attempt follows within "
                    + RetryPause.LONGEST.toSeconds() + " s");
        }
        if (stalls.shouldPause(System.nanoTime())) {
            throw new HostException("the replica stalled repeatedly; the next attempt follows within a minute");
        }
    }

    /** @param unused whether no client can write to the volume */
    void disconnect(boolean unused, Call call) throws HostException {
        inspection.examine(call);
        CopyFacts facts = observer.facts();
        // An operator who enables the mirror again expects an attempt at once.
        stalls.endPause();
        boolean held = vote.isLost();
        boolean inOrder = facts.isRunningPrimary() && facts.record().sync() == Sync.REPLICATING && !held;
        host.execute(
                PrimaryRules.disconnect(facts, unused, held, inOrder ? observer.bitmaps(call) : Bitmaps.UNKNOWN), call);
    }

    /** See {@link Mirror#endLink}. */
    void endLink(String link, Optional<PrimaryRole.WhilePaused> first, Call call) throws HostException {
        inspection.examine(call);
        MirrorRecord record = file.need();
        if (record.role() != Role.PRIMARY || !record.session().equals(link) || record.sync() == Sync.SOLO) {
            return;
        }
        boolean paused = first.isPresent() && observer.replicatesTo().isPresent();
        if (paused) {
            host.execute(PrimaryRules.pause(observer.facts()), call);
        }
        if (first.isPresent()) {
            first.get().run();
        }
        if (paused || vote.isLost()) {
            host.execute(PrimaryRules.abandon(observer.facts()), call);
        } else {
            disconnect(false, call);
        }
        host.execute(PrimaryRules.release(observer.facts(), file.need().session(), false, false), call);
    }

    /** Releases the writes that the policy BLOCK is holding for a replica that no longer exists. */
    private void stopWaiting(Call call) throws HostException {
        inspection.examine(call);
        if (file.need().sync() == Sync.BLOCKED) {
            vote.awaitRelease();
        }
        host.execute(PrimaryRules.stopWaiting(observer.facts()), call);
    }

    void releaseWrites(String link, boolean discardable, Call call) throws HostException {
        inspection.examine(call);
        host.execute(PrimaryRules.release(observer.facts(), link, vote.isLost(), discardable), call);
    }

    void distrust(Call call) throws HostException {
        if (observer.facts().isRunningPrimary()) {
            stopWaiting(call);
            retries.reset();
            host.execute(PrimaryRules.distrust(observer.facts(), observer.bitmaps(call)), call);
        }
    }
}
