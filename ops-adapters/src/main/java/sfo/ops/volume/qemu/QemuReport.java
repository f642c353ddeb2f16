package sfo.ops.volume.qemu;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Backing;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.guard.BackingFindings;
import sfo.ops.volume.qemu.commands.BackingProtection;
import sfo.ops.volume.qemu.commands.OlderCopy;
import sfo.ops.volume.qemu.commands.QemuHost;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.FrontEnd;
import sfo.ops.volume.qemu.daemon.FrontEndNeeds;
import sfo.ops.volume.qemu.facts.LinkEvidence;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.facts.VoteHold;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.Unrecorded;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.OtherCopies;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/** Describes one volume to the agent. Call with the volume locked. */
record QemuReport(
        String appliance,
        FrontEndNeeds needs,
        RecordFile file,
        CoreDaemon core,
        FrontEnd front,
        VoteHold vote,
        LinkEvidence evidence,
        QemuDisk local,
        QemuObserver observer,
        BackingProtection protection,
        Function<Volume, OlderCopy> older,
        QemuHost host,
        QemuInspection inspection,
        KeyRenewal renewal) {
    /** A daemon that takes longer to answer is reported as failed. */
    private static final Duration ANSWER = Duration.ofSeconds(10);

    MirrorState state(Volume volume, Call call) throws HostException {
        String trouble = "";
        try {
            inspection.examine(call.atMost(ANSWER));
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
            return record.in(Sync.BLOCKED, file.lastAlive(record))
                    .state(
                            Role.PRIMARY,
                            Sync.BLOCKED,
                            0,
                            "the replica is lost; writes are held until a majority has recorded that");
        }
        String detail = record.target()
                .map(target -> (record.sync() == Sync.SOLO ? "last mirrored to " : "mirroring to ") + shown(target))
                .orElse("the standby has not been connected since this appliance became active");
        if (!observer.detail().isEmpty()) {
            detail = detail + "; " + observer.detail();
        }
        long behind = 0;
        Optional<ResyncProgress> resync = Optional.empty();
        if (record.sync() != Sync.REPLICATING) {
            try {
                behind = observer.behind(call);
                if (record.sync() == Sync.SYNCING) {
                    resync = host.resyncProgress(call);
                }
            } catch (HostException e) {
                detail = detail + "; " + e.getMessage();
            }
        }
        return record.state(Role.PRIMARY, record.sync(), behind, detail).withResync(resync);
    }

    private static String shown(Target target) {
        return target.host() + ":" + target.port() + " " + target.export();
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
        if (!core.running()) {
            protection.releaseDevice(call);
        }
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
                && evidence.vouches(System.nanoTime());
    }

    /** Needs no lock. */
    List<Reason> findings(Volume volume, Call call) throws HostException {
        Optional<Reason> lacking = needs.fuseLack(true)
                .filter(lack -> volume.hasPool())
                .map(lack -> ReasonCode.ADAPTER_LACKS.blocks(appliance + " lacks " + lack.what(), lack.mend()));

        List<Reason> reasons = new ArrayList<>();
        lacking.ifPresent(reasons::add);
        renewal.finding(appliance).ifPresent(reasons::add);
        local.reservation(volume).finding(appliance, call).ifPresent(reasons::add);
        Optional<MirrorRecord> record = file.record();
        if (record.isPresent()) {
            Backing backing = local.backing(volume);
            reasons.addAll(protection.findings(record.get(), appliance, backing));
            if (record.get().role() == Role.PRIMARY
                    && core.running()
                    && !local.guard(volume).isOpenByDaemon()) {
                reasons.add(BackingFindings.replaced(record.get(), appliance, backing.path()));
            }
        }
        return reasons;
    }
}
