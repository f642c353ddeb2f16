package sfo.ops.volume.drbd;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.drbd.commands.DrbdProtection;
import sfo.ops.volume.drbd.commands.DrbdTunnel;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.DrbdFindings;
import sfo.ops.volume.drbd.facts.DrbdResource;
import sfo.ops.volume.drbd.facts.HoldMemory;
import sfo.ops.volume.drbd.facts.OlderCopyFiles;
import sfo.ops.volume.drbd.facts.VerifyMemory;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdSettings;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.drbd.rules.DrbdStates;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.OtherCopies;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/** Describes one volume to the agent. Call with the volume locked. */
record DrbdReport(
        Drbdadm drbdadm,
        DrbdFiles files,
        RecordFile file,
        DrbdResource kernel,
        DrbdDisk local,
        HoldMemory holds,
        VerifyMemory verifications,
        OlderCopyFiles older,
        DrbdTunnel tunnel,
        DrbdProtection protection,
        DrbdGate gate) {
    MirrorState state(DrbdFacts facts, DrbdStates.State is, Call call) throws HostException {
        MirrorRecord record = facts.record();
        Optional<DrbdStatus> now = facts.status();
        boolean peerComplete = is.sync() == Sync.FAILED && DrbdStates.isPeerComplete(facts);
        MirrorState state = record.state(is.role(), is.sync(), is.bytesBehind(), is.detail())
                .withResync(is.resync())
                .withCopies(new OtherCopies(peerComplete, false, List.of()));
        if (local.backing(record.volume()).isEmpty()) {
            return state;
        }
        if (state.sync() == Sync.INCONSISTENT && !record.claim().isNone()) {

            boolean exists = now.isPresent() ? facts.has(Condition.OLDER_COPY) : older.exists(record.volume(), call);
            state = state.explainedToo(older.space().describeOlderCopy(exists))
                    .withCopies(new OtherCopies(false, exists, List.of()));
        }
        state = tunnel.fault().map(Reason::text).map(state::explainedToo).orElse(state);
        boolean differs = now.filter(verifications::hasDifferences).isPresent() && !files.isVersion9();
        return holds.describe(
                protection.describe(record, gate.describe(state)),
                now,
                differs,
                file.marker(Marker.DETACHED).isSet());
    }

    /** @param onHoldChanged run if another program has changed the write hold */
    List<Reason> findings(Volume volume, Runnable onHoldChanged, Call call) {
        List<Reason> reasons = new ArrayList<>();
        try {
            protection.finding(volume).ifPresent(reasons::add);
            tunnel.finding(volume).ifPresent(reasons::add);
            DrbdFindings.handlerOff(
                            file.group,
                            volume,
                            DrbdFiles.read(DrbdFindings.HELPER).orElse(""))
                    .ifPresent(reasons::add);
            reasons.addAll(DrbdFindings.of(file.group, volume, drbdadm.configured(volume, call)));
            Optional<DrbdStatus> now = kernel.status(volume, call);
            if (now.isPresent()) {
                DrbdSettings running = drbdadm.running(volume, call);
                reasons.addAll(DrbdFindings.of(file.group, volume, running));
                if (running.fences() != holds.isArmed() && !now.get().isDetached()) {
                    holds.reread();
                    onHoldChanged.run();
                }
                if (!now.get().isDetached()) {
                    DrbdFindings.withoutHandler(file.group, volume, running).ifPresent(reasons::add);
                }
                if (!now.get().quorum()) {
                    reasons.add(DrbdStates.noQuorum(Drbdadm.resource(volume)));
                }
            }
            if (now.filter(status -> status.isPrimary() || status.isInconsistent() || status.isDetached())
                    .isEmpty()) {
                local.requireSame(volume, call);
            }
        } catch (HostException e) {
            reasons.add(ReasonCode.MIRROR_UNFIT.blocks(
                    String.valueOf(e.getMessage()),
                    "Check the configuration: drbdadm dump " + Drbdadm.resource(volume)));
        }
        return reasons.stream().distinct().toList();
    }
}
