package sfo.ops.volume.drbd.rules;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.engine.VolumeFacts;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * Everything that a rule may know about one volume on this appliance.
 *
 * @param volume the definition in the request, which may be newer than the record's
 * @param status empty if the resource is down
 * @param wroteAlone whether DRBD's metadata records writes that the peer lacks; unknown if it was not read, or if the
 *     disk is missing, unreadable or another one
 */
public record DrbdFacts(
        Volume volume,
        MirrorRecord record,
        Set<Marker> markers,
        Optional<DrbdStatus> status,
        Evidence wroteAlone,
        Set<Condition> conditions,
        Stamp stamp)
        implements VolumeFacts<DrbdFacts, Action> {

    /** What the running agent remembers or has timed. */
    public enum Condition {
        /** The replica has tried to connect for too long without an invitation from its primary. */
        UNINVITED,
        /** DRBD itself has ended the attempt to connect to the requesting primary. */
        REFUSED,
        /** The current attempt to connect carries {@code --discard-my-data}. */
        DISCARDING,
        /** The failed disk may be tried again. */
        RETRY_DUE,
        /** The inconsistent replica can return to its state before the resync. */
        OLDER_COPY,
        /** The volume has no record yet. The one in the facts is a placeholder, which differs from any that is stored. */
        UNRECORDED
    }

    /**
     * The values for a new record.
     *
     * @param session an unused name for a link
     * @param lastAlive when the link was last seen working
     */
    public record Stamp(Instant now, String boot, String session, Instant lastAlive) {}

    @Override
    public DrbdFacts withStored(MirrorRecord newRecord, Set<Marker> newMarkers) {
        return new DrbdFacts(volume, newRecord, newMarkers, status, wroteAlone, conditions, stamp);
    }

    public DrbdFacts withWroteAlone(Evidence evidence) {
        return new DrbdFacts(volume, record, markers, status, evidence, conditions, stamp);
    }

    public boolean has(Condition condition) {
        return conditions.contains(condition);
    }

    /** Whether the resource is up, and its status passes the test. */
    public boolean is(Predicate<DrbdStatus> test) {
        return status.filter(test).isPresent();
    }

    boolean isManaged() {
        return volume.managedDrbd().isPresent();
    }

    /** Whether both volumes are managed, and have the same resource. */
    public static boolean isSameResource(Volume first, Volume second) {
        Optional<String> id = first.managedDrbd().map(ManagedDrbd::id);
        return id.isPresent() && id.equals(second.managedDrbd().map(ManagedDrbd::id));
    }

    /** Whether the record is that of this managed resource, and not of an earlier one with its name. */
    public boolean isRecorded() {
        return !has(Condition.UNRECORDED) && isSameResource(record.volume(), volume);
    }

    Decision<Action> refuse(String why) {
        return keep().refuse(why);
    }

    public static boolean hasSpares(Volume volume) {
        return volume.managedDrbd().filter(it -> it.devices().size() > 2).isPresent();
    }

    boolean needsStart() {
        return status.isEmpty() || has(Marker.UNINITIALIZED);
    }

    /** Whether the record describes a working link. That includes the link to a primary that was demoted for its shutdown. */
    public static boolean isFollowing(MirrorRecord record) {
        return record.sync() == Sync.REPLICATING || (record.role() == Role.SECONDARY && record.sync() == Sync.CLEAN);
    }

    /** Whether the primary that the record describes has acknowledged writes that its replica lacks. */
    Evidence acknowledgedAlone() {
        return acknowledgedAloneByRecord().orElse(wroteAlone);
    }

    /** Whether only DRBD's metadata can answer {@link #acknowledgedAlone}. */
    boolean dependsOnMetadata() {
        return record.role() == Role.PRIMARY && acknowledgedAloneByRecord().isEmpty();
    }

    private Optional<Evidence> acknowledgedAloneByRecord() {
        if (record.sync() != Sync.REPLICATING) {
            return Optional.of(Evidence.YES);
        }
        if (has(Marker.DISCARDABLE)) {
            return Optional.of(Evidence.NO);
        }
        if (has(Marker.FAILED_ALONE)) {
            return Optional.of(Evidence.YES);
        }
        return has(Marker.DETACHED) ? Optional.of(Evidence.NO) : Optional.empty();
    }

    /** The record in a state that is entered now. */
    MirrorRecord entering(Role role, Sync sync) {
        return record.role() == role && record.sync() == sync
                ? record
                : record.was(role, sync, stamp.now(), stamp.boot());
    }

    /** The record of a copy that may be overwritten only with an operator's consent. */
    MirrorRecord standalone() {
        return record.was(Role.IDLE, Sync.SOLO, record.since(), record.boot());
    }
}
