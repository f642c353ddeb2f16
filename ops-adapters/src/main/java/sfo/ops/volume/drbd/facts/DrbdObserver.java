package sfo.ops.volume.drbd.facts;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumSet;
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
        return of(volume, file.need(), markers, now, conditions);
    }

    /** Runs no command: has the last status, and of the conditions only {@link Condition#UNRECORDED}. */
    public DrbdFacts known(Volume volume) throws HostException {
        Optional<MirrorRecord> record = file.record();
        MirrorRecord is = record.orElseGet(
                () -> MirrorRecord.fresh(file.group, volume).was(Role.IDLE, Sync.NEW, Instant.EPOCH, ""));
        return of(
                volume, is, markers(), drbdadm.reported(), record.isEmpty() ? Set.of(Condition.UNRECORDED) : Set.of());
    }

    private DrbdFacts of(
            Volume volume,
            MirrorRecord record,
            Set<Marker> markers,
            Optional<DrbdStatus> now,
            Set<Condition> conditions) {
        var stamp =
                new Stamp(RecordStamps.now(), RecordStamps.boot(), RecordStamps.newSession(), file.lastAlive(record));
        return new DrbdFacts(volume, record, markers, now, Evidence.UNKNOWN, conditions, stamp);
    }

    private Set<Marker> markers() {
        return Arrays.stream(Marker.values())
                .filter(marker -> file.marker(marker).isSet())
                .collect(Collectors.toUnmodifiableSet());
    }

    private Set<Condition> conditions(Volume volume, Optional<Claim> requester, DrbdStatus now, Call call)
            throws HostException {
        Set<Condition> found = EnumSet.noneOf(Condition.class);
        // This first call also notes a connection, which ends an invitation.
        boolean uninvited = invitation.isUninvited(volume, now);
        for (Condition condition : Condition.values()) {
            if (switch (condition) {
                case REFUSED ->
                    requester.filter(claim -> invitation.wasRefused(now, claim)).isPresent();
                case UNINVITED -> uninvited;
                case UNRECORDED -> false;
                case DISCARDING ->
                    invitation.isDiscarding(now, file.marker(Marker.DISCARDABLE).isSet());
                case RETRY_DUE -> drbdadm.isRetryDue();
                case OLDER_COPY ->
                    now.isInconsistent()
                            && !now.isPrimary()
                            && local.backing(volume).isPresent()
                            && local.hasOlderCopy(volume, call);
            }) {
                found.add(condition);
            }
        }
        return Set.copyOf(found);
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
        return DrbdStates.of(
                facts,
                facts.status()
                        .filter(_ -> expectsLink)
                        .map(now -> drbdadm.hasDiverged(volume, now, call))
                        .orElse(Evidence.NO));
    }
}
