package sfo.ops.volume.sendreceive;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.OtherCopies;
import sfo.protocol.model.VolumeProgress;

/**
 * One snapshot-replicated volume on this appliance: its record and its sender or receiver. On both the primary and the
 * replica, the record's timestamps give the time up to which the replica has all writes. Call all methods with this
 * object's monitor held.
 */
final class SnapshotReplica {
    final RecordFile file;

    @Nullable
    SnapshotSender sender;

    @Nullable
    SnapshotReceiver receiver;
    /** Why the last snapshot did not arrive. */
    String trouble = "";

    /** On a primary: its last complete snapshot. May be read without the monitor. */
    volatile Optional<VolumeProgress> progress = Optional.empty();

    SnapshotReplica(RecordFile file) {
        this.file = file;
    }

    /**
     * Records the loss of the replication link.
     *
     * @param patience how long to wait for the next snapshot
     * @return whether the record changed
     */
    boolean examine(Duration patience) throws HostException {
        MirrorRecord record = file.need();
        boolean sends = record.sync() == Sync.REPLICATING || record.sync() == Sync.SYNCING;
        if (isPrimary(record) && sends && sender == null) {
            alone(record);
            return true;
        }
        boolean hears = receiver != null && receiver.hears(patience);
        if (record.role() == Role.SECONDARY && record.sync() == Sync.REPLICATING && !hears) {
            file.save(record.as(Role.SECONDARY, Sync.LOST, file.lastAlive(record)));
            return true;
        }
        return false;
    }

    static boolean isPrimary(MirrorRecord record) {
        return record.role() == Role.PRIMARY && record.ofThisBoot();
    }

    /** Whether the volume has never been written on this appliance. */
    static boolean isNew(MirrorRecord record) {
        return record.role() == Role.IDLE && record.sync() == Sync.NEW;
    }

    /** Records that the primary is standalone. */
    void alone(MirrorRecord record) throws HostException {
        Instant since = record.sync() == Sync.REPLICATING ? file.lastAlive(record) : record.since();
        // Keep the link's name, which is needed to tell the replica that this link has ended.
        file.save(record.linked(record.session(), "", Optional.empty()).as(record.role(), Sync.SOLO, since));
    }

    /** Records that the replica has all writes up to {@code when}. */
    void equal(Role role, Instant when) throws HostException {
        MirrorRecord record = file.need();
        // Also save the record if the time is earlier than the recorded time, which means that the clock was set back.
        if (record.sync() != Sync.REPLICATING || when.isBefore(record.since())) {
            file.save(record.as(role, Sync.REPLICATING, when));
        }
        file.alive(when);
        trouble = "";
    }

    /** @param patience how long to wait for the next snapshot */
    MirrorState state(SnapshotStore volume, Duration patience, Call call) throws HostException {
        MirrorRecord record = file.need();
        String missing = "";
        String aside;
        List<String> kept = List.of();
        long unsent = 0;
        try {
            SnapshotStore.Seen seen = volume.look(call);
            missing = seen.missing();
            // Check for foreign storage only while not replicating. During replication, the sender and the receiver
            // check for it.
            if (missing.isEmpty() && !isPrimary(record) && record.sync() != Sync.REPLICATING && volume.isTaken(call)) {
                missing = volume.foreign().text() + ". " + volume.foreign().mend();
            }
            kept = seen.kept();
            aside = missing.isEmpty() ? beside(kept) : missing;
            unsent = missing.isEmpty() && isPrimary(record) ? volume.unsent(call) : 0;
        } catch (HostException e) {
            aside = "cannot inspect the volume: " + e.getMessage(); // Keep the recorded state.
        }
        boolean ended = record.role() == Role.PRIMARY && !record.ofThisBoot();
        if (ended) {
            // Report LOST if the primary was replicating, so that its writes after the last snapshot are set aside
            // automatically. A standalone primary stays SOLO.
            Sync sync = record.sync() == Sync.REPLICATING ? Sync.LOST : Sync.SOLO;
            return upTo(record).state(Role.IDLE, sync, 0, join("was primary when it stopped", aside));
        }
        // Report SOLO even if the storage is missing, so that its unreplicated writes are not discarded without
        // consent.
        if (!missing.isEmpty() && !(record.role() == Role.IDLE && record.sync() == Sync.SOLO)) {
            return record.state(record.role(), Sync.FAILED, 0, aside);
        }
        String heard = receiver == null ? "" : receiver.trouble();
        String wrong = trouble.isEmpty() ? heard : trouble;
        String detail = record.sync() == Sync.REPLICATING && wrong.isEmpty()
                ? "replicated by snapshots: all earlier writes are on both appliances"
                : wrong;
        boolean takesLong = isPrimary(record)
                && record.sync() == Sync.REPLICATING
                && file.lastAlive(record).plus(patience).isBefore(RecordStamps.now());
        // Report SYNCING during a long transfer, so that a handover waits for the transfer before it stops any
        // resource.
        Sync sync = takesLong ? Sync.SYNCING : record.sync();
        return upTo(record)
                .state(record.role(), sync, unsent, join(detail, aside))
                .withCopies(new OtherCopies(false, false, kept));
    }

    private static String beside(List<String> kept) {
        return kept.isEmpty() ? "" : "split-brain copy saved in " + String.join(", ", kept);
    }

    private MirrorRecord upTo(MirrorRecord record) {
        return record.sync() == Sync.REPLICATING
                ? record.was(record.role(), record.sync(), file.lastAlive(record), record.boot())
                : record;
    }

    private static String join(String one, String other) {
        return one.isEmpty() || other.isEmpty() ? one + other : one + "; " + other;
    }
}
