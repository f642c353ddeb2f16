package sfo.ops.linux;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.drbd.DrbdMirror;
import sfo.ops.volume.qemu.QemuMirror;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/**
 * Converts this appliance's replica from the built-in mirror to a managed DRBD resource, once the volume's definition
 * specifies DRBD. The built-in mirror runs the replica until it is converted, so the volume can be served at any point.
 * Saving DRBD's record commits the conversion.
 */
record EngineConversion(String self, QemuMirror builtIn, DrbdMirror drbd) {
    /** The volume's definition for the built-in mirror; empty once the local replica is converted. */
    Optional<Volume> pending(String group, Volume volume) throws HostException {
        return volume.managedDrbd().isEmpty() || drbd.isRecorded(group, volume.name())
                ? Optional.empty()
                : former(group, volume).map(MirrorRecord::volume);
    }

    private Optional<MirrorRecord> former(String group, Volume volume) throws HostException {
        return builtIn.record(group, volume.name())
                .filter(record -> record.volume().device(self).equals(volume.device(self)));
    }

    /**
     * Converts the volume only if this appliance was its last primary, so that a failover never includes a conversion.
     */
    void beforePromotion(String group, Volume volume, Call call) throws HostException {
        convertIf(
                group,
                volume,
                call,
                state -> state.role() == Role.IDLE
                        && state.claim().appliance().equals(self)
                        && Set.of(Sync.CLEAN, Sync.SOLO, Sync.LOST).contains(state.sync()));
    }

    void beforeReplication(String group, Volume volume, Call call) throws HostException {
        convertIf(group, volume, call, state -> state.role() != Role.PRIMARY && state.sync() != Sync.FAILED);
    }

    private void convertIf(String group, Volume volume, Call call, Predicate<MirrorState> due) throws HostException {
        Optional<Volume> pending = pending(group, volume);
        if (pending.isPresent()) {
            if (!due.test(builtIn.state(group, pending.get(), call))) {
                return;
            }
            if (builtIn.record(group, volume.name()).orElseThrow().role() == Role.SECONDARY) {
                builtIn.closeTarget(group, pending.get(), false, call);
            }
            // The state is not enough, because a volume with unreplicated writes stays SOLO on a wrong disk.
            builtIn.verifyBacking(group, pending.get(), call);
            Sync sync = builtIn.state(group, pending.get(), call).sync();
            MirrorRecord last = builtIn.record(group, volume.name()).orElseThrow();
            drbd.takeOver(
                    last.of(volume)
                            .linked("", "", Optional.empty())
                            .after(Optional.empty())
                            .was(Role.IDLE, sync, last.since(), last.boot()),
                    call);
        }
        Optional<MirrorRecord> left = volume.managedDrbd().isPresent() ? former(group, volume) : Optional.empty();
        if (left.isPresent()) {
            builtIn.destroy(group, left.get().volume(), call); // A backing device is left intact.
        }
    }

    /** Reports an unfinished conversion on the active appliance. A standby converts its replica automatically. */
    List<Reason> findings(String group, Volume volume) throws HostException {
        boolean served = pending(group, volume).isPresent()
                && former(group, volume)
                        .filter(record -> record.role() == Role.PRIMARY)
                        .isPresent();
        return !served
                ? List.of()
                : List.of(ReasonCode.CONVERSION_UNFINISHED.warns(
                        "volume " + volume.name() + " on " + self + " has not been converted to DRBD yet",
                        "on the active appliance, run: sfo volume convert " + group + "/" + volume.name()));
    }
}
