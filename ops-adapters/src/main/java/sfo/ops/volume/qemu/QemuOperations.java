package sfo.ops.volume.qemu;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.network.Namespace;
import sfo.ops.network.PathMtu;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Growth;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.PrimaryRole;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.engine.EngineMirror;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.qemu.commands.BackingProtection;
import sfo.ops.volume.qemu.commands.QemuHost;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.DaemonKeys;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.MirrorJobs;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.facts.StallWatch;
import sfo.ops.volume.qemu.facts.VoteHold;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.Command;
import sfo.ops.volume.qemu.rules.CopyFacts;
import sfo.ops.volume.qemu.rules.ExportName;
import sfo.ops.volume.qemu.rules.GrowthRules;
import sfo.ops.volume.qemu.rules.Job;
import sfo.ops.volume.qemu.rules.PrimaryRules;
import sfo.ops.volume.qemu.rules.ResyncRules;
import sfo.ops.volume.qemu.rules.RoleRules;
import sfo.ops.volume.qemu.rules.SecondaryRules;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.json.Json;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/**
 * The agent's requests about one volume's role and link. Each gathers the facts, and runs a rule. Call with the volume
 * locked.
 *
 * @param address this appliance's address in the storage network
 */
record QemuOperations(
        String address,
        Exec exec,
        RecordFile file,
        CoreDaemon core,
        MirrorJobs jobs,
        FrontEnd front,
        VoteHold vote,
        StallWatch stalls,
        QemuDisk local,
        QemuObserver observer,
        BackingProtection protection,
        QemuHost host,
        QemuInspection inspection)
        implements EngineMirror.Promoter {
    // --- Roles

    @Override
    public Facts inspect(Volume volume, Call call) throws HostException {
        MirrorRecord record = file.record().orElse(null);
        if (record == null) {
            return Facts.NOTHING;
        }
        return record.role() == Role.PRIMARY
                ? EngineMirror.Promoter.primary(record.claim(), serves(call))
                : Facts.of(
                        "role", "replica", "content", content(record.sync()), "daemon", core.running() ? "yes" : "no");
    }

    /**
     * Summarizes the state for the result of an inspection. Several states share one summary, so that the result does
     * not change when a replica loses its primary between two inspections.
     */
    private static String content(Sync sync) {
        return switch (sync) {
            case REPLICATING, LOST, CLEAN -> "fit";
            default -> sync.name().toLowerCase(Locale.ROOT);
        };
    }

    boolean serves(Call call) throws HostException {
        return core.running() && front.running() && core.servesFront(call);
    }

    /** The return to an older copy takes about as long as the resync had spent writing, so the time limit restarts after it. */
    @Override
    public void apply(PrimaryVolume resource, Call call) throws HostException {
        Duration limit = call.left();
        boolean restores = resource.lossAccepted() && file.need().sync() == Sync.INCONSISTENT;
        if (restores) {
            Claims.refuseStale(file.need(), resource.claim());
            local.guard(resource.volume()).verify(call);
            host.execute(SecondaryRules.closeExport(observer.facts()), call);
            Decision<Command> restore =
                    SecondaryRules.restoreOlderCopy(observer.facts(), host.hasOlderCopy(resource.volume(), call));
            host.execute(restore, resource.volume(), Mirror.OtherSide.EQUAL, call);
        }
        promote(resource, restores ? Call.of(call.tag(), limit) : call);
    }

    private void promote(PrimaryVolume resource, Call call) throws HostException {
        inspection.examine(call);
        if (RoleRules.awaitsVote(observer.facts())) {
            vote.awaitRelease();
        }
        CopyFacts facts = observer.facts();
        MirrorRecord record = facts.record();
        boolean restarts = record.role() == Role.PRIMARY
                && facts.isOfThisBoot()
                && Claims.continues(record.claim(), resource.claim());
        Claim claim = restarts ? record.claim() : resource.claim();
        Claims.refuseStale(record, claim);
        if (!facts.isRunningPrimary()) {
            local.guard(resource.volume()).verify(call);
        }
        Evidence shutDownEqual = protection.consumeCleanShutdown(record) ? Evidence.YES : Evidence.UNKNOWN;
        host.execute(RoleRules.promote(facts, resource.volume(), claim, shutDownEqual), call);
    }

    @Override
    public void revert(Volume volume, Facts before, Call call) throws HostException {
        if (file.record().isEmpty()) {
            return;
        }
        inspection.examine(call);
        if (before.get("role").equals("primary") && !before.get("served").equals("yes")) {
            Claim claim = Json.read(before.get("claim"), Claim.class);
            boolean wasServing = !before.get("serving").equals("no");
            host.execute(RoleRules.restore(observer.facts(), claim, wasServing), call);
        } else {
            demote(before, call);
        }
    }

    private void demote(Facts before, Call call) throws HostException {
        boolean rebooted = !file.need().ofThisBoot() && !core.running();
        if (file.need().role() == Role.PRIMARY) {
            boolean retriesReads = isReplicating() && local.retriesReads(call);
            boolean mounted = !Mounts.of(front.disk()).isEmpty();
            host.execute(RoleRules.prepareToDemote(observer.facts(), mounted, retriesReads), call);
            if (isReplicating()) {
                disconnect(true, call);
            }
            CopyFacts facts = observer.facts();
            Bitmaps bitmaps = facts.daemonRuns() ? core.bitmaps(call) : Bitmaps.UNKNOWN;
            host.execute(RoleRules.demote(facts, before.get("served").equals("yes"), bitmaps), call);
        }
        if (front.running() || !core.running() || core.servesFront(call)) {
            boolean wasReplica =
                    before.get("daemon").equals("yes") && !before.get("role").equals("primary");
            host.execute(RoleRules.stopServing(observer.facts(), wasReplica, rebooted, local.wasCutOff()), call);
        }
    }

    private boolean isReplicating() throws HostException {
        return core.running() && file.need().sync() == Sync.REPLICATING;
    }

    void served(Call call) throws HostException {
        host.execute(RoleRules.served(observer.facts()), call);
    }

    void shutDown(Volume volume, Call call) throws HostException {
        Decision<Command> decision = RoleRules.shutDown(observer.facts());
        if (decision.hasCommands()) {
            host.execute(decision, call);
            inspection.examine(call);
            MirrorRecord record = file.need();
            if (RoleRules.mirrorsSynchronously(record)
                    && jobs.mirror(call) == Job.READY
                    && !jobs.hasPendingWrites(call)) {
                protection.recordCleanShutdown(record, local.backing(volume), call);
            }
        }
    }

    // --- The primary's link

    void connect(Volume defined, Claim claim, Target target, boolean equal, Mirror.OtherSide other, Call call)
            throws HostException {
        Volume volume = local.neverShrunk(defined);
        var request = new ResyncRules.Request(volume, claim, target, equal);
        inspection.examine(call);
        CopyFacts facts = observer.facts();
        Claims.refuseStale(facts.record(), claim);
        if (ResyncRules.isRepeated(facts, request)
                && (host.isResyncing() || jobs.mirror(call).runs())) {
            return;
        }
        host.execute(ResyncRules.admit(facts, request), call);
        if (!equal) {
            boolean whole = ResyncRules.method(request, core.bitmaps(call)) != ResyncRules.Method.DELTA;
            local.needReadable(volume, whole, call);
            refuseAnotherStall(target, call);
            if (facts.record().sync() == Sync.REPLICATING) {
                vote.awaitRelease();
            }
        }
        stalls.reset();
        if (core.bytes(call) < volume.bytes()) {
            host.execute(GrowthRules.catchUp(observer.facts(), volume), call);
        }
        Decision<Command> decision = ResyncRules.begin(observer.facts(), request, core.bitmaps(call));
        host.execute(decision, volume, other, call);
        if (!host.isResyncing()) {
            inspection.examine(call);
        }
    }

    /**
     * Refuses a resync that is unlikely to finish, because it would stall clients again and leave the replica unusable.
     */
    private void refuseAnotherStall(Target target, Call call) throws HostException {
        Optional<String> fault = stalls.stalledRecently(System.nanoTime())
                ? PathMtu.fault(exec, Namespace.OWN, Cidr.literal("replica", target.host()), call)
                : Optional.empty();
        Optional<String> why = fault.or(() -> stalls.whyPause(System.nanoTime()));
        if (why.isPresent()) {
            throw new HostException(why.get());
        }
    }

    void holdUntilReleased(boolean hold) throws HostException {
        vote.set(hold && file.record().isPresent());
    }

    void disconnectAfterVote(Call call) throws HostException {
        vote.awaitRelease();
        disconnect(false, call);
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
                PrimaryRules.disconnect(facts, unused, held, inOrder ? core.bitmaps(call) : Bitmaps.UNKNOWN), call);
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
            stalls.forgetFailures();
            host.execute(PrimaryRules.distrust(observer.facts(), core.bitmaps(call)), call);
        }
    }

    // --- The replica

    Target openTarget(Volume defined, Claim claim, boolean equal, Call call) throws HostException {
        return open(local.neverShrunk(defined), claim, equal, call);
    }

    private Target open(Volume volume, Claim claim, boolean equal, Call call) throws HostException {
        MirrorRecord before = file.need();
        if (before.role() == Role.PRIMARY && (core.running() || front.running())) {
            throw new HostException("volume " + volume.name() + " is primary on this appliance under claim "
                    + before.claim().tag() + " and cannot accept writes from another primary; release it first");
        }
        Claims.refuseStale(before, claim);
        before.refuseFormerDisk(local.appliance(), volume);
        local.guard(volume).verifyTarget(call);
        if (!equal) {
            Backing backing = local.backing(volume);
            protection.needOpenable(backing);
            protection.refresh(backing, call);
        }
        inspection.examine(call);
        CopyFacts facts = observer.facts();
        SecondaryRules.Request request = new SecondaryRules.Request(volume, claim, address, RecordStamps.newSession());
        Decision<Command> decision = equal
                ? SecondaryRules.openEqual(facts, request, protection.isUnchanged())
                : SecondaryRules.open(facts, request, diskFacts(volume, call));
        host.execute(decision, call);
        return ExportName.target(decision.record(), address);
    }

    private SecondaryRules.DiskFacts diskFacts(Volume volume, Call call) throws HostException {
        Evidence open = SecondaryRules.needsExport(observer.facts())
                ? Evidence.of(core.servesPrimary(call) && core.holdsCurrent(DaemonKeys.SERVER))
                : Evidence.UNKNOWN;
        Evidence worked = Evidence.of(!local.hasFailed(volume, DiskErrors.Failure.WRITE, call));
        return new SecondaryRules.DiskFacts(open, protection.isUnchanged(), worked);
    }

    /** See {@link Growth#reopen}. */
    Target reopen(Volume volume, Claim claim, String link, Call call) throws HostException {
        inspection.examine(call);
        host.execute(SecondaryRules.admitReopening(observer.facts(), link), call);
        return open(volume, claim, true, call);
    }

    void targetBegins(Volume volume, Claim claim, Target target, Call call) throws HostException {
        Sync before = file.need().sync();
        inspection.examine(call);
        host.execute(SecondaryRules.begin(observer.facts(), claim, target), call);
        host.execute(SecondaryRules.keepOlderCopy(observer.facts(), before, local.hasReadErrors(volume)), call);
    }

    void targetSynced(Volume volume, Claim claim, String link, Call call) throws HostException {
        boolean resyncing = file.need().sync() == Sync.INCONSISTENT;
        inspection.examine(call);
        host.execute(SecondaryRules.confirm(observer.facts(), claim, link), call);
        if (resyncing) {
            observer.alive(RecordStamps.now());
            local.onResynced(volume);
        }
        host.execute(SecondaryRules.dropOlderCopy(observer.facts()), call);
        local.guard(volume).record(call);
    }

    void closeTarget(boolean inOrder, Call call) throws HostException {
        host.execute(SecondaryRules.close(observer.facts(), inOrder, protection.isUnchanged()), call);
    }

    void distrustReplica(boolean ahead, Call call) throws HostException {
        inspection.examine(call);
        host.execute(SecondaryRules.distrust(observer.facts(), ahead), call);
    }
}
