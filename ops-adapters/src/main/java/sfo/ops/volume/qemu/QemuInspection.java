package sfo.ops.volume.qemu;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Function;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.guard.BackingFindings;
import sfo.ops.volume.qemu.commands.BackingProtection;
import sfo.ops.volume.qemu.commands.OlderCopy;
import sfo.ops.volume.qemu.commands.QemuHost;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.MirrorJobs;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.facts.StallWatch;
import sfo.ops.volume.qemu.facts.VoteHold;
import sfo.ops.volume.qemu.facts.WriteHold;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.Command;
import sfo.ops.volume.qemu.rules.CopyFacts;
import sfo.ops.volume.qemu.rules.Job;
import sfo.ops.volume.qemu.rules.PrimaryRules;
import sfo.ops.volume.qemu.rules.ResyncRules;
import sfo.ops.volume.qemu.rules.SecondaryRules;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.Unrecorded;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.OtherCopies;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/** Keeps one volume's record in step with its daemons, and describes it to the agent. Call with the volume locked. */
record QemuInspection(
        RecordFile file,
        CoreDaemon core,
        MirrorJobs jobs,
        FrontEnd front,
        VoteHold vote,
        WriteHold hold,
        StallWatch stalls,
        QemuDisk local,
        QemuObserver observer,
        BackingProtection protection,
        Function<Volume, OlderCopy> older,
        QemuHost host) {
    /** A daemon that takes longer to answer is reported as failed. */
    private static final Duration ANSWER = Duration.ofSeconds(10);

    /** Updates the record from the current state of the daemons and their connections. */
    void examine(Call call) throws HostException {
        MirrorRecord now = file.record().orElse(null);
        if (now == null) {
            return;
        }
        boolean hears = observer.probe();
        if (now.role() == Role.SECONDARY) {
            host.execute(SecondaryRules.observe(observer.facts(), hears, observer.everLinked()), call);
        } else if (now.role() == Role.PRIMARY && core.running()) {
            boolean blocked = false;
            if (observer.isStalled(now, call)) {
                Decision<Command> stall = PrimaryRules.onStall(observer.facts());
                host.execute(stall, call);
                blocked = !stall.hasCommands();
            }
            examinePrimary(observer.connected() && !blocked, call);
            observer.onPrimaryExamined(hears);
        } else if (now.role() == Role.PRIMARY) {
            hold.onStopped(System.nanoTime());
        }
    }

    private void examinePrimary(boolean up, Call call) throws HostException {
        if (host.isResyncing()) {
            if (up) {
                return;
            }
            host.execute(ResyncRules.stop(observer.facts()), call);
        }
        Job job = jobs.mirror(call);
        CopyFacts facts = observer.facts();
        if (facts.mirrors()) {
            stalls.forgetFailures();
        } else if (facts.record().sync() == Sync.SYNCING) {
            jobs.pace(job, call);
        }
        boolean voted = vote.isHeld();
        boolean timed = hold.lasts(!voted && PrimaryRules.holdsWrites(facts, up, job), System.nanoTime());
        PrimaryRules.LinkFacts seen = new PrimaryRules.LinkFacts(
                up,
                voted && up && facts.mirrors() && observer.isUnanswered(),
                job,
                voted ? PrimaryRules.Hold.VOTE : timed ? PrimaryRules.Hold.TIMED : PrimaryRules.Hold.NONE,
                PrimaryRules.needsBitmaps(facts, job) ? core.bitmaps(call) : Bitmaps.UNKNOWN);
        host.execute(PrimaryRules.observe(facts, seen), call);
    }

    Optional<Target> mirrorsTo(Call call) throws HostException {
        examine(call);
        return file.record()
                .filter(now -> now.role() == Role.PRIMARY && now.sync() == Sync.REPLICATING)
                .flatMap(MirrorRecord::target);
    }

    MirrorState state(Volume volume, Call call) throws HostException {
        String trouble = "";
        try {
            examine(call.atMost(ANSWER));
        } catch (HostException e) {
            trouble = String.valueOf(e.getMessage());
        }
        MirrorState state = withBacking(ofRecord(volume, trouble, call), volume, call);
        Sync recorded = file.record().map(MirrorRecord::sync).orElse(Sync.NEW);
        return withKept(withCopies(state, volume, trouble.isEmpty(), call), volume)
                .withHold(vote.state(state.role(), recorded));
    }

    /** @param trouble the error from querying the daemons; empty if they answered */
    private MirrorState ofRecord(Volume volume, String trouble, Call call) throws HostException {
        MirrorRecord record = file.record().orElse(null);
        if (record == null) {
            return Unrecorded.state(file.group, volume);
        }
        if (record.role() == Role.PRIMARY) {
            return primary(record, trouble, call);
        }
        String detail = trouble.isEmpty() ? observer.detail() : trouble;
        if (record.role() == Role.SECONDARY && record.sync() == Sync.REPLICATING && !observer.connected()) {
            // The replica is identical, and the primary of the handover has not connected yet.
            return record.state(Role.SECONDARY, Sync.CLEAN, 0, "waiting for the primary");
        }
        return record.state(record.role(), record.sync(), 0, detail);
    }

    private MirrorState primary(MirrorRecord record, String trouble, Call call) throws HostException {
        boolean coreRuns = core.running();
        boolean frontRuns = front.running();
        if (!coreRuns && !frontRuns && !record.ofThisBoot()) {
            MirrorRecord ended = observer.facts().ended();
            String how = ended.sync() == Sync.SOLO ? "standalone" : "replicating";
            return ended.state(Role.IDLE, ended.sync(), 0, "was primary (" + how + ") when it stopped");
        }
        if (!coreRuns || !frontRuns || !trouble.isEmpty()) {
            String down = !coreRuns
                    ? "the volume's core daemon is not running"
                    : "the volume's NBD device or FUSE export is not running";
            return record.state(Role.PRIMARY, Sync.FAILED, 0, trouble.isEmpty() ? down : trouble);
        }
        if (vote.isLost()) {
            String held = "the replica is lost; writes are held until a majority has recorded that";
            return record.in(Sync.BLOCKED, file.lastAlive(record)).state(Role.PRIMARY, Sync.BLOCKED, 0, held);
        }
        StringJoiner detail = new StringJoiner("; ");
        if (record.target().isEmpty()) {
            detail.add("the standby has not been connected since this appliance became active");
        }
        if (!observer.detail().isEmpty()) {
            detail.add(observer.detail());
        }
        long behind = 0;
        Optional<ResyncProgress> resync = Optional.empty();
        if (record.sync() != Sync.REPLICATING) {
            try {
                behind = core.bitmaps(call).behind();
                if (record.sync() == Sync.SYNCING) {
                    resync = host.resyncProgress(call);
                }
            } catch (HostException e) {
                detail.add(e.getMessage());
            }
        }
        return record.state(Role.PRIMARY, record.sync(), behind, detail.toString())
                .withResync(resync);
    }

    /**
     * Adds the backing's faults to the state. A running primary, or a volume with unreplicated writes, is not reported
     * as FAILED, because peers must still learn of its role or its writes.
     */
    private MirrorState withBacking(MirrorState state, Volume volume, Call call) throws HostException {
        if (file.record().isEmpty()) {
            return state;
        }
        Optional<String> fault = local.guard(volume).fault(call);
        if (fault.isEmpty()) {
            return withChanges(state, volume, call);
        }
        protection.onFault(local.backing(volume), call);
        return state.role() == Role.PRIMARY || state.sync() == Sync.SOLO
                ? state.explainedToo(fault.get())
                : file.need().state(state.role(), Sync.FAILED, 0, fault.get());
    }

    private MirrorState withChanges(MirrorState state, Volume volume, Call call) throws HostException {
        MirrorState described = state;
        try {
            protection.refresh(local.backing(volume), call);
        } catch (HostException e) {
            described = state.explainedToo(String.valueOf(e.getMessage()));
        }
        return protection.isChanged() ? BackingFindings.changed(file.need(), described) : described;
    }

    private MirrorState withCopies(MirrorState state, Volume volume, boolean answers, Call call) throws HostException {
        Optional<MirrorRecord> record = file.record();
        if (record.isEmpty()) {
            return state;
        }
        if (state.sync() != Sync.INCONSISTENT) {
            return state.withCopies(new OtherCopies(isPeerComplete(record.get(), state), false, List.of()));
        }
        OlderCopy copy = older.apply(volume);
        boolean exists = answers && copy.exists(call);
        return record.get().base().isEmpty() && !exists
                ? state
                : state.explainedToo(copy.describe(exists)).withCopies(new OtherCopies(false, exists, List.of()));
    }

    private MirrorState withKept(MirrorState state, Volume volume) {
        Optional<String> progress = host.splitBrainProgress();
        if (progress.isPresent()) {
            return state.explained(progress.get());
        }
        try {
            return SplitBrainCopy.listed(state, local.keptFolder(volume));
        } catch (HostException e) {
            return state.explainedToo(String.valueOf(e.getMessage()));
        }
    }

    /** See {@link OtherCopies#peerComplete}. A running or cleanly stopped mirror already shows this in its state. */
    private boolean isPeerComplete(MirrorRecord record, MirrorState state) {
        if (record.role() == Role.IDLE && record.sync() == Sync.CLEAN) {
            return state.sync() == Sync.FAILED;
        }
        boolean mirrored = record.sync() == (record.role() == Role.PRIMARY ? Sync.REPLICATING : Sync.LOST);
        return mirrored
                && record.role() != Role.SECONDARY
                && state.sync() != Sync.REPLICATING
                && !record.volume().mirrorsAsynchronously()
                && hold.vouches(System.nanoTime());
    }
}
