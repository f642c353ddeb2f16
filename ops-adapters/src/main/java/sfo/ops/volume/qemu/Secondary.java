package sfo.ops.volume.qemu;

import java.time.Duration;
import java.time.Instant;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Growth;
import sfo.ops.volume.disk.DiskErrors;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.qemu.commands.BackingProtection;
import sfo.ops.volume.qemu.commands.QemuHost;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.DaemonKeys;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.rules.Command;
import sfo.ops.volume.qemu.rules.CopyFacts;
import sfo.ops.volume.qemu.rules.ExportName;
import sfo.ops.volume.qemu.rules.SecondaryRules;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/** The agent's requests about a replica. Each gathers the facts, and runs a rule. Call with the volume locked. */
record Secondary(
        String appliance,
        String address,
        RecordFile file,
        CoreDaemon core,
        FrontEnd front,
        DiskErrors errors,
        QemuDisk local,
        QemuObserver observer,
        BackingProtection protection,
        QemuHost host,
        QemuInspection inspection) {
    /** How long after the link has ended a replica may still be reopened as identical to its primary. */
    private static final Duration FRESH = Duration.ofSeconds(5);

    Target open(Volume volume, Claim claim, boolean equal, Call call) throws HostException {
        MirrorRecord before = file.need();
        if (before.role() == Role.PRIMARY && (core.running() || front.running())) {
            throw new HostException("volume " + volume.name() + " is primary on this appliance under claim "
                    + before.claim().tag() + " and cannot accept writes from another primary; release it first");
        }
        Claims.refuseStale(before, claim);
        before.refuseFormerDisk(appliance, volume);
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
        return new SecondaryRules.DiskFacts(
                isExportOpen(call),
                protection.isUnchanged(),
                Evidence.of(!local.hasFailed(volume, DiskErrors.Failure.WRITE, call)));
    }

    private Evidence isExportOpen(Call call) throws HostException {
        if (!SecondaryRules.needsExport(observer.facts())) {
            return Evidence.UNKNOWN;
        }
        return Evidence.of(core.servesPrimary(call) && core.holdsCurrent(DaemonKeys.SERVER));
    }

    /** See {@link Growth#reopen}. */
    Target reopen(Volume volume, Claim claim, String link, Call call) throws HostException {
        inspection.examine(call);
        MirrorRecord record = file.need();
        boolean whole = record.sync() == Sync.REPLICATING || record.sync() == Sync.LOST;
        boolean same = record.role() == Role.SECONDARY && record.session().equals(link);
        if (!whole || !same || file.lastAlive(record).plus(FRESH).isBefore(Instant.now())) {
            throw new HostException("the replica of volume " + file.volume + " may no longer be up to date");
        }
        return open(volume, claim, true, call);
    }

    void begin(Volume volume, Claim claim, Target target, Call call) throws HostException {
        Sync before = file.need().sync();
        inspection.examine(call);
        host.execute(SecondaryRules.begin(observer.facts(), claim, target), call);
        boolean readErrors = errors.has(local.backing(volume).path(), DiskErrors.Failure.READ);
        host.execute(SecondaryRules.keepOlderCopy(observer.facts(), before, readErrors), call);
    }

    void confirm(Volume volume, Claim claim, String link, Call call) throws HostException {
        boolean resyncing = file.need().sync() == Sync.INCONSISTENT;
        inspection.examine(call);
        host.execute(SecondaryRules.confirm(observer.facts(), claim, link), call);
        if (resyncing) {
            observer.alive(RecordStamps.now());
            errors.onResynced(local.backing(volume).path());
        }
        host.execute(SecondaryRules.dropOlderCopy(observer.facts()), call);
        local.guard(volume).record(call);
    }

    void close(boolean inOrder, Call call) throws HostException {
        host.execute(SecondaryRules.close(observer.facts(), inOrder, protection.isUnchanged()), call);
    }

    void distrust(boolean ahead, Call call) throws HostException {
        inspection.examine(call);
        host.execute(SecondaryRules.distrust(observer.facts(), ahead), call);
    }
}
