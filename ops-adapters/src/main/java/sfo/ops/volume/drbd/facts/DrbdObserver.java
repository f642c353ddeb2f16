package sfo.ops.volume.drbd.facts;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.drbd.rules.DrbdFacts.Stamp;
import sfo.ops.volume.drbd.rules.DrbdStates;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Gating;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/** Gathers the facts of one volume. Call with the volume locked. */
public record DrbdObserver(RecordFile file, Drbdadm drbdadm, DrbdDisk local, Invitation invitation) {
    /** @param requester the claim of the primary that asks for this replica, if any */
    public DrbdFacts facts(Volume volume, Optional<Claim> requester, Call call) throws HostException {
        Set<Marker> earlier = markers();
        Optional<DrbdStatus> now = drbdadm.status(volume, call);
        // Equal disks clear the markers. That must not include one which the failure handler has set since the status.
        Set<Marker> markers = now.filter(DrbdStatus::isEqual).isPresent() ? earlier : markers();
        Set<Condition> conditions = now.isPresent() ? conditions(volume, requester, now.get(), call) : Set.of();
        return new DrbdFacts(volume, file.need(), markers, now, Evidence.UNKNOWN, conditions, stamp(file.need()));
    }

    /** Runs no command: has the last status, and of the conditions only {@link Condition#UNRECORDED}. */
    public DrbdFacts known(Volume volume) throws HostException {
        Optional<MirrorRecord> record = file.record();
        MirrorRecord is = record.orElseGet(
                () -> MirrorRecord.fresh(file.group, volume).was(Role.IDLE, Sync.NEW, Instant.EPOCH, ""));
        Set<Condition> conditions = record.isEmpty() ? Set.of(Condition.UNRECORDED) : Set.of();
        return new DrbdFacts(volume, is, markers(), drbdadm.reported(), Evidence.UNKNOWN, conditions, stamp(is));
    }

    private Stamp stamp(MirrorRecord record) {
        return new Stamp(RecordStamps.now(), RecordStamps.boot(), RecordStamps.newSession(), file.lastAlive(record));
    }

    private Set<Marker> markers() {
        return Arrays.stream(Marker.values()).filter(file::has).collect(Collectors.toUnmodifiableSet());
    }

    private Set<Condition> conditions(Volume volume, Optional<Claim> requester, DrbdStatus now, Call call)
            throws HostException {
        boolean mayRestore = now.isInconsistent()
                && !now.isPrimary()
                && local.backing(volume).isPresent();
        var found = new EnumMap<Condition, Boolean>(Condition.class);
        // This first call also notes a connection, which ends an invitation.
        found.put(Condition.UNINVITED, invitation.isUninvited(volume, now));
        found.put(Condition.REFUSED, requester.isPresent() && invitation.wasRefused(now, requester.get()));
        found.put(Condition.DISCARDING, invitation.isDiscarding(now, file.has(Marker.DISCARDABLE)));
        found.put(Condition.RETRY_DUE, drbdadm.isRetryDue());
        found.put(Condition.OLDER_COPY, mayRestore && local.hasOlderCopy(volume, call));
        found.values().removeIf(holds -> !holds);
        return Set.copyOf(found.keySet());
    }

    public Evidence wroteAlone(DrbdFacts facts, Call call) throws HostException {
        Volume volume = facts.volume();
        if (facts.status().isPresent()) {
            return facts.is(DrbdStatus::isDetached) ? Evidence.UNKNOWN : drbdadm.wroteAlone(volume, call);
        }
        Path device = local.device(volume, call);
        Evidence evidence = Files.exists(device) ? drbdadm.wroteAlone(volume, call) : Evidence.UNKNOWN;
        return evidence != Evidence.UNKNOWN && local.isSame(device, volume, call) ? evidence : Evidence.UNKNOWN;
    }

    public DrbdStates.State state(DrbdFacts facts, Call call) {
        Volume volume = facts.volume();
        boolean managed = local.backing(volume).isPresent();
        // Skip the identity check in state SOLO, because its error would hide the replica's diverged writes.
        if (managed
                && facts.status().isEmpty()
                && facts.record().sync() != Sync.SOLO
                && facts.wroteAlone() == Evidence.UNKNOWN) {
            try {
                local.requireSame(volume, call);
            } catch (HostException e) {
                return DrbdStates.unusable(facts.record(), String.valueOf(e.getMessage()));
            }
        }
        boolean expectsLink = !managed
                || (facts.is(DrbdStatus::isPrimary) && !facts.record().session().isEmpty());
        Optional<DrbdStatus> now = facts.status().filter(_ -> expectsLink);
        return DrbdStates.of(facts, now.isPresent() ? drbdadm.hasDiverged(volume, now.get(), call) : Evidence.NO);
    }

    /** Whether a resync waits at the gate, by the last status. */
    public boolean isGated() {
        return drbdadm.was(now -> Gating.holds(now, file.has(Marker.UNSCREENED)));
    }
}
