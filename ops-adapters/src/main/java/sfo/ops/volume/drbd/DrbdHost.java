package sfo.ops.volume.drbd;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.DeviceUsers;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.drbd.rules.Command;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.drbd.rules.DrbdFacts.Stamp;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Marker;
import sfo.ops.volume.drbd.rules.Rule;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;

/**
 * Gathers the facts of one volume, and runs the rules' commands on it. Call with the monitor of the {@link DrbdVolume}
 * held.
 *
 * @param requester the claim of the primary that asks for this replica, if any
 */
record DrbdHost(DrbdVolume side, Volume volume, Optional<Claim> requester, Call call) implements DrbdExecutor.Host {
    DrbdHost(DrbdVolume side, Volume volume, Call call) {
        this(side, volume, Optional.empty(), call);
    }

    DrbdFacts apply(Rule rule) throws HostException {
        return DrbdExecutor.run(this, rule, facts());
    }

    @Override
    public DrbdFacts facts() throws HostException {
        Set<Marker> earlier = markers();
        Optional<DrbdStatus> now = side.status(volume, call);
        // Equal disks clear the markers. That must not include one which the failure handler has set since the status.
        Set<Marker> markers = now.filter(DrbdStatus::isEqual).isPresent() ? earlier : markers();
        MirrorRecord record = side.file.need();
        return new DrbdFacts(
                volume,
                record,
                markers,
                now,
                Evidence.UNKNOWN,
                now.isPresent() ? conditions(now.get()) : Set.of(),
                new Stamp(
                        RecordStamps.now(),
                        RecordStamps.boot(),
                        RecordStamps.newSession(),
                        side.file.lastAlive(record)));
    }

    private Set<Marker> markers() {
        return Arrays.stream(Marker.values())
                .filter(marker -> side.marker(marker).isSet())
                .collect(Collectors.toUnmodifiableSet());
    }

    private Set<Condition> conditions(DrbdStatus now) throws HostException {
        boolean hasOlderCopy = now.isInconsistent()
                && !now.isPrimary()
                && side.backing(volume).isPresent()
                && side.older(volume).exists(call);
        return Map.of(
                        Condition.REFUSED,
                                requester
                                        .filter(claim -> side.link.wasRefused(now, claim))
                                        .isPresent(),
                        Condition.UNINVITED, side.link.isUninvited(volume, now),
                        Condition.DISCARDING, side.isDiscarding(now),
                        Condition.RETRY_DUE, side.isRetryDue(),
                        Condition.OLDER_COPY, hasOlderCopy)
                .entrySet()
                .stream()
                .filter(Map.Entry::getValue)
                .map(Map.Entry::getKey)
                .collect(Collectors.toUnmodifiableSet());
    }

    @Override
    public Evidence wroteAlone(DrbdFacts facts) throws HostException {
        if (facts.status().isPresent()) {
            return facts.is(DrbdStatus::isDetached) ? Evidence.UNKNOWN : side.wroteAlone(volume, call);
        }
        Path device = side.disk.device(volume, call);
        Evidence evidence = Files.exists(device) ? side.wroteAlone(volume, call) : Evidence.UNKNOWN;
        return evidence != Evidence.UNKNOWN && side.disk.isSame(device, volume, call) ? evidence : Evidence.UNKNOWN;
    }

    @Override
    public void save(MirrorRecord record) throws HostException {
        side.file.save(record);
    }

    @Override
    public void mark(Marker marker, boolean set) throws HostException {
        if (set) {
            side.marker(marker).set();
        } else {
            side.marker(marker).clear();
        }
    }

    @Override
    public void run(Command command, DrbdFacts facts) throws HostException {
        switch (command) {
            case START -> side.up(volume, call);
            case START_OR_STOP -> startOrStop();
            case REATTACH -> requireDisk(side.reattach(volume, call));
            case REQUIRE_OWN_DISK -> side.disk.requireSame(volume, call);
            case REQUIRE_UNUSED -> requireUnused();
            case PAIR -> side.link.pairWith(volume, requester.orElseThrow().appliance(), call);
            case CONNECT -> side.connect(volume, call);
            case CONNECT_DISCARDING ->
                side.discardOwnWrites(volume, facts.status().orElseThrow(), call);
            case HANG_UP -> side.hangUp(volume, facts.status().orElseThrow(), call);
            case INVALIDATE -> side.giveUp(volume, call);
            case SAVE_SPLIT_BRAIN_COPY -> saveSplitBrainCopy(facts.record());
            case KEEP_OLDER_COPY -> side.older(volume).keep(facts.status().orElseThrow(), call);
            case RESTORE_OLDER_COPY -> side.older(volume).restore(call);
            case ENABLE_HOLD -> side.hold.enable(volume, facts.status().orElseThrow(), call);
            case DISABLE_HOLD -> side.hold.disable(volume, facts.status().orElseThrow(), call);
            case RESUME_IO -> side.hold.resume(volume, call);
            case PAUSE_SYNC -> setSyncFlag("pause-sync");
            case RESUME_SYNC -> setSyncFlag("resume-sync");
            case PROMOTE -> promote("primary");
            case PROMOTE_OUTDATED -> promote("primary", "--force");
            // If this fails, drbdadm names what is using the device.
            case DEMOTE -> side.admin(volume, call, "secondary");
        }
    }

    private void setSyncFlag(String command) throws HostException {
        side.withdrawOffer();
        Exec.Output said = side.exec.run(call, "drbdadm", command, DrbdVolume.resource(volume));
        if (!said.ok() && !said.err().contains("flag is already")) {
            throw new HostException(
                    "drbdadm " + command + " failed: " + said.err().strip());
        }
    }

    private void startOrStop() throws HostException {
        try {
            requireDisk(side.up(volume, call));
        } catch (HostException e) {
            try {
                if (side.status(volume, call).filter(DrbdStatus::isDetached).isPresent()) {
                    side.admin(volume, call, "down");
                }
            } catch (HostException cleanup) {
                e.addSuppressed(cleanup);
            }
            throw e;
        }
    }

    private void requireDisk(DrbdStatus now) throws HostException {
        if (now.isDetached()) {
            throw new HostException("the disk of volume " + volume.name() + " has failed");
        }
    }

    private void requireUnused() throws HostException {
        if (DeviceUsers.of(DrbdMirror.managedDevice(volume)).isPresent()) {
            throw new HostException("volume " + volume.name() + " is in use, and its writes wait for the replica vote");
        }
    }

    private void promote(String... arguments) throws HostException {
        side.admin(volume, call, arguments);
        if (side.status(volume, call).filter(DrbdStatus::isPrimary).isEmpty()) {
            throw new HostException(
                    "drbdadm succeeded, but DRBD resource " + DrbdVolume.resource(volume) + " is not primary");
        }
    }

    private void saveSplitBrainCopy(MirrorRecord record) throws HostException {
        SplitBrainCopy kept = side.kept;
        if (kept == null || kept.failed() || !kept.isOf(record)) {
            kept = SplitBrainCopy.begin(side.exec, side.below(record.volume(), call), side.folder(), record, call);
            side.kept = kept;
        }
        kept.need(call);
        side.kept = null;
    }
}
