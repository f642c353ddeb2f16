package sfo.ops.volume.sendreceive;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.volume.state.Claims;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/**
 * Promotes a replica by making it writable as of its last snapshot, and sends the final snapshot when the volume is
 * released.
 */
record SnapshotPrimary(SnapshotMirror mirror) implements Adapter<PrimaryVolume> {
    @Override
    public Class<PrimaryVolume> kind() {
        return PrimaryVolume.class;
    }

    @Override
    public List<Lack> lacks() {
        return List.of(); // See SnapshotMirror.lacks.
    }

    @Override
    public Facts inspect(PrimaryVolume resource, Call call) throws HostException {
        SnapshotReplica side = mirror.side(resource.group(), resource.volume().name());
        synchronized (side) {
            Optional<MirrorRecord> record = side.file.record();
            if (record.isEmpty()) {
                return Facts.NOTHING;
            }
            if (!SnapshotReplica.isPrimary(record.get())) {
                return Facts.of("role", "replica");
            }
            Facts primary =
                    Facts.of("role", "primary", "claim", Json.text(record.get().claim()));
            boolean seen = mirror.of(resource.group(), resource.volume()).isSeen();
            return seen ? primary : primary.with("seen", "no");
        }
    }

    @Override
    public boolean holds(PrimaryVolume resource, Facts facts) {
        return facts.get("role").equals("primary")
                && !facts.get("seen").equals("no")
                && Claims.continues(Json.read(facts.get("claim"), Claim.class), resource.claim());
    }

    @Override
    public void apply(PrimaryVolume resource, Call call) throws HostException {
        SnapshotReplica side = mirror.side(resource.group(), resource.volume().name());
        synchronized (side) {
            Claims.refuseStale(side.file.need(), resource.claim());
        }
        mirror.stopReceiving(side);
        synchronized (side) {
            MirrorRecord record = side.file.need();
            MirrorRecord next = record.of(resource.volume()).under(resource.claim());
            SnapshotStore volume = mirror.of(resource.group(), resource.volume());
            if (!SnapshotReplica.isNew(record)) {
                volume.requireOwn(call);
            }
            if (SnapshotReplica.isPrimary(record)) {
                goOn(volume, record, call);
            } else {
                make(volume, record, call);
                next = promoted(side, record, next);
            }
            side.progress = Optional.of(volume.progress(call));
            side.file.save(next);
        }
    }

    /**
     * Reopens a primary. Throws if its data is missing, instead of falling back to the last snapshot. Only a newly
     * promoted replica may fall back, because an interrupted rollback may have removed its writable copy.
     */
    private static void goOn(SnapshotStore volume, MirrorRecord record, Call call) throws HostException {
        boolean undone =
                record.prior().filter(was -> was.role() == Role.SECONDARY).isPresent();
        if (!undone && !volume.exists(call)) {
            String missing = volume.look(call).missing();
            throw new HostException(
                    "volume " + record.volume().name() + " is primary on this appliance, but its data is missing: "
                            + (missing.isEmpty() ? "cannot find " + volume.path() : missing));
        }
        volume.open(call);
    }

    /** Makes the volume writable. A former primary keeps its current data. */
    private static void make(SnapshotStore volume, MirrorRecord record, Call call) throws HostException {
        volume.endLeave(record.claim().tag(), call);
        if (record.role() == Role.SECONDARY) {
            // Remove any writable copy that an interrupted promotion has left.
            volume.leave(record.claim().tag(), call);
            volume.removeUnfinished(call);
        }
        if (SnapshotReplica.isNew(record)) {
            if (volume.isTaken(call)) {
                // The location is taken, so this call throws an error that describes the foreign storage.
                volume.prepare(call);
            }
        } else if (!volume.exists(call) && volume.last(call).isEmpty()) {
            throw new HostException(
                    "volume " + record.volume().name() + " has no snapshot on this appliance to start from");
        }
        volume.open(call);
    }

    private static MirrorRecord promoted(SnapshotReplica side, MirrorRecord record, MirrorRecord next) {
        boolean linked = record.sync() == Sync.REPLICATING;
        Sync was = linked && record.role() == Role.SECONDARY ? Sync.LOST : record.sync();
        Instant since = linked ? side.file.lastAlive(record) : record.since();
        return next.after(Optional.of(new MirrorRecord.Prior(record.role(), record.claim(), was, since, record.boot())))
                .linked("", "", Optional.empty())
                .as(Role.PRIMARY, Sync.SOLO, record.sync() == Sync.CLEAN ? RecordStamps.now() : since);
    }

    /** While ZFS is stopped, a writable copy stays. It is removed before the volume next receives or is promoted. */
    @Override
    public void revert(PrimaryVolume resource, Facts before, Call call) throws HostException {
        SnapshotReplica side = mirror.side(resource.group(), resource.volume().name());
        boolean served = before.get("served").equals("yes");
        synchronized (side) {
            Optional<MirrorRecord> record = side.file.record();
            if (record.isEmpty()) {
                return;
            }
            boolean stays = served || record.get().prior().isEmpty();
            if (!SnapshotReplica.isPrimary(record.get()) && (record.get().role() != Role.PRIMARY || stays)) {
                SnapshotStore volume = mirror.of(resource.group(), resource.volume());
                if (record.get().role() == Role.SECONDARY && !volume.isStopped(call) && !volume.isTaken(call)) {
                    volume.leave(record.get().claim().tag(), call);
                }
                return;
            }
            if (before.get("role").equals("primary") && !served) {
                side.file.save(record.get().under(Json.read(before.get("claim"), Claim.class)));
                return;
            }
        }
        boolean equal = mirror.finish(side, call);
        synchronized (side) {
            side.sender = null;
            demote(side, equal, served, mirror.of(resource.group(), resource.volume()), call);
        }
    }

    /** @param served whether clients may have written, so that the state before the promotion no longer applies */
    private static void demote(SnapshotReplica side, boolean equal, boolean served, SnapshotStore volume, Call call)
            throws HostException {
        MirrorRecord record = side.file.need();
        MirrorRecord next = record.linked("", "", Optional.empty()).after(Optional.empty());
        Optional<MirrorRecord.Prior> prior = record.prior().filter(was -> !served);
        if (equal) {
            side.file.save(next.as(Role.IDLE, Sync.CLEAN, RecordStamps.now()));
        } else if (prior.isPresent()) {
            if (prior.get().role() == Role.SECONDARY && !volume.isStopped(call)) {
                volume.close(record.claim().tag(), call);
            }
            side.file.save(next.again(prior.get()));
        } else {
            side.alone(next.was(Role.IDLE, record.sync(), record.since(), record.boot()));
        }
    }
}
