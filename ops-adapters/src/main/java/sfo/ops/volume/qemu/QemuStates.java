package sfo.ops.volume.qemu;

import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.Unrecorded;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/** Computes the state that a volume of the built-in mirror reports to the other members. */
final class QemuStates {
    private QemuStates() {}

    /** @param trouble the error from querying the daemons; empty if they answered */
    static MirrorState of(QemuVolume side, Volume volume, String trouble, Call call) throws HostException {
        MirrorRecord record = side.record().orElse(null);
        if (record == null) {
            return Unrecorded.state(side.group, volume);
        }
        if (record.role() == Role.PRIMARY) {
            return primary(side, record, trouble, call);
        }
        String detail = trouble.isEmpty() ? side.detail() : trouble;
        if (record.role() == Role.SECONDARY && record.sync() == Sync.REPLICATING && !side.connected()) {
            // The replica is identical, and the primary of the handover has not connected yet.
            return record.state(Role.SECONDARY, Sync.CLEAN, 0, "waiting for the primary");
        }
        return record.state(record.role(), record.sync(), 0, detail);
    }

    private static MirrorState primary(QemuVolume side, MirrorRecord record, String trouble, Call call)
            throws HostException {
        boolean core = side.coreDaemon.running();
        boolean front = side.front.running();
        if (!core && !front && !record.ofThisBoot()) {
            MirrorRecord ended = side.facts().ended();
            String how = ended.sync() == Sync.SOLO ? "standalone" : "replicating";
            return ended.state(Role.IDLE, ended.sync(), 0, "was primary (" + how + ") when it stopped");
        }
        if (!core || !front || !trouble.isEmpty()) {
            String down = !core
                    ? "the volume's core daemon is not running"
                    : "the volume's NBD device or FUSE export is not running";
            return record.state(Role.PRIMARY, Sync.FAILED, 0, trouble.isEmpty() ? down : trouble);
        }
        if (side.vote.isLost()) {
            return record.in(Sync.BLOCKED, side.lastAlive(record))
                    .state(
                            Role.PRIMARY,
                            Sync.BLOCKED,
                            0,
                            "the replica is lost; writes are held until a majority has recorded that");
        }
        String detail = record.target()
                .map(target -> (record.sync() == Sync.SOLO ? "last mirrored to " : "mirroring to ") + shown(target))
                .orElse("the standby has not been connected since this appliance became active");
        if (!side.detail().isEmpty()) {
            detail = detail + "; " + side.detail();
        }
        long behind = 0;
        Optional<ResyncProgress> resync = Optional.empty();
        if (record.sync() != Sync.REPLICATING) {
            try {
                behind = side.behind(call);
                if (record.sync() == Sync.SYNCING) {
                    resync = side.resyncProgress(call);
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
}
