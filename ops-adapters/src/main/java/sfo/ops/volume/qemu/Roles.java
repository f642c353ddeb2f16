package sfo.ops.volume.qemu;

import java.time.Duration;
import java.util.Locale;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.qemu.commands.CleanShutdown;
import sfo.ops.volume.qemu.commands.QemuHost;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.facts.VoteHold;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.Command;
import sfo.ops.volume.qemu.rules.CopyFacts;
import sfo.ops.volume.qemu.rules.RoleRules;
import sfo.ops.volume.qemu.rules.SecondaryRules;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/** Promotes and demotes one volume. Call with the volume locked. */
record Roles(
        RecordFile file,
        CoreDaemon core,
        StorageDaemon fuse,
        FrontEnd front,
        VoteHold vote,
        QemuDisk local,
        QemuObserver observer,
        CleanShutdown cleanShutdown,
        QemuHost host,
        QemuInspection inspection,
        Primary primary) {
    Facts inspect(Call call) throws HostException {
        MirrorRecord record = file.record().orElse(null);
        if (record == null) {
            return Facts.NOTHING;
        }
        return record.role() == Role.PRIMARY
                ? Facts.of(
                        "role", "primary", "claim", Json.text(record.claim()), "serving", serves(call) ? "yes" : "no")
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
    void apply(PrimaryVolume resource, Call call) throws HostException {
        Duration limit = call.left();
        boolean restores = resource.lossAccepted() && file.need().sync() == Sync.INCONSISTENT;
        if (restores) {
            Claims.refuseStale(file.need(), resource.claim());
            local.guard(resource.volume()).verify(call);
            host.execute(
                    SecondaryRules.restoreOlderCopy(observer.facts()), resource.volume(), Mirror.OtherSide.EQUAL, call);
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
        Evidence shutDownEqual = cleanShutdown.consume(record) ? Evidence.YES : Evidence.UNKNOWN;
        host.execute(RoleRules.promote(facts, resource.volume(), claim, shutDownEqual), call);
    }

    void revert(Facts before, Call call) throws HostException {
        if (file.record().isEmpty()) {
            return;
        }
        inspection.examine(call);
        if (before.get("role").equals("primary") && !before.get("served").equals("yes")) {
            Claim claim = Json.read(before.get("claim"), Claim.class);
            host.execute(
                    RoleRules.restore(
                            observer.facts(), claim, !before.get("serving").equals("no")),
                    call);
        } else {
            demote(before, call);
        }
    }

    private void demote(Facts before, Call call) throws HostException {
        boolean rebooted = !file.need().ofThisBoot() && !core.running();
        if (file.need().role() == Role.PRIMARY) {
            boolean retriesReads = isReplicating()
                    && fuse.running()
                    && local.hasFailed(file.need().volume(), DiskErrors.Failure.READ, call);
            host.execute(
                    RoleRules.prepareToDemote(
                            observer.facts(), !Mounts.of(front.disk()).isEmpty(), retriesReads),
                    call);
            if (isReplicating()) {
                primary.disconnect(true, call);
            }
            CopyFacts facts = observer.facts();
            Bitmaps bitmaps = facts.daemonRuns() ? observer.bitmaps(call) : Bitmaps.UNKNOWN;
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
            cleanShutdown.record(file.need(), local.backing(volume), call);
        }
    }
}
