package sfo.ops.volume.drbd.rules;

import java.util.Optional;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResyncProgress;

/**
 * Translates facts into the state that the agent's rules see. A state that needs an administrator includes the command
 * that repairs it.
 */
public final class DrbdStates {
    private DrbdStates() {}

    public record State(Role role, Sync sync, long bytesBehind, String detail, Optional<ResyncProgress> resync) {
        State(Role role, Sync sync, long bytesBehind, String detail) {
            this(role, sync, bytesBehind, detail, Optional.empty());
        }
    }

    public static State of(DrbdFacts facts) {
        return of(facts, Evidence.NO);
    }

    /** @param diverged whether the kernel log shows a split brain, which changes only the advice */
    public static State of(DrbdFacts facts, Evidence diverged) {
        MirrorRecord record = facts.record();
        String resource = record.volume().drbd().orElseThrow();
        if (facts.is(DrbdStatus::isPrimary)) {
            return primary(facts, facts.status().orElseThrow(), resource, diverged);
        }
        if (facts.isManaged()
                && facts.has(Marker.DETACHED)
                && !facts.is(DrbdStatus::isDetached)
                && !isStandalone(facts)) {
            return unusable(record, missedWrites(record));
        }
        if (record.role() == Role.PRIMARY) {
            return switch (facts.acknowledgedAlone()) {
                case YES -> new State(Role.IDLE, Sync.SOLO, 0, "was primary (standalone) when it stopped");
                case NO -> new State(Role.IDLE, Sync.LOST, 0, "was primary (replicating) when it stopped");
                case UNKNOWN -> unusable(record, "cannot read the metadata of DRBD resource " + resource);
            };
        }
        return facts.status()
                .map(now -> replica(facts, now, resource, diverged))
                .orElseGet(() -> new State(record.role(), lost(record), 0, "DRBD resource " + resource + " is not up"));
    }

    private static boolean isStandalone(DrbdFacts facts) {
        return facts.record().role() == Role.IDLE && facts.record().sync() == Sync.SOLO;
    }

    /** The state of a copy that is not primary, and cannot be served. */
    public static State unusable(MirrorRecord record, String why) {
        return new State(record.role() == Role.PRIMARY ? Role.IDLE : record.role(), Sync.FAILED, 0, why);
    }

    /** Whether the replica has every write that this failed primary, or former primary, has acknowledged. */
    public static boolean isPeerComplete(DrbdFacts facts) {
        MirrorRecord record = facts.record();
        return (facts.has(Marker.DETACHED) && !facts.has(Marker.FAILED_ALONE))
                || (record.role() == Role.IDLE && record.sync() == Sync.CLEAN);
    }

    static String missedWrites(MirrorRecord record) {
        return "the disk of volume " + record.volume().name()
                + " failed while the volume was served, and only the replica has the later writes";
    }

    public static Reason noQuorum(String resource) {
        return ReasonCode.DRBD_NO_QUORUM.blocks(
                "DRBD resource " + resource + " has no quorum on this appliance and cannot be promoted",
                "Run drbdadm adjust " + resource
                        + " on every DRBD node. If the other appliance is off, run here: drbdsetup"
                        + " resource-options " + resource + " --quorum=off");
    }

    private static State primary(DrbdFacts facts, DrbdStatus now, String resource, Evidence diverged) {
        MirrorRecord record = facts.record();
        if (record.role() != Role.PRIMARY) {
            String why = " was promoted outside the agent; to demote it, run: drbdadm secondary " + resource;
            return new State(Role.PRIMARY, Sync.FAILED, 0, "DRBD resource " + resource + why);
        }
        if (now.disk() != Disk.UpToDate) {
            boolean served = now.peerHasEveryWrite() && facts.has(Marker.DETACHED);
            return new State(Role.PRIMARY, served ? Sync.REPLICATING : Sync.FAILED, 0, disk(record, now));
        }
        if (now.frozen() && facts.isManaged()) {
            return new State(Role.PRIMARY, Sync.BLOCKED, 0, "writes wait for the replica vote");
        }
        if (now.isPeerDetached()) {
            return new State(Role.PRIMARY, Sync.SOLO, now.outOfSync(), "the replica's disk has failed");
        }
        if (now.isEqual()) {
            long behind = now.isVerifying() ? 0 : now.outOfSync();
            return new State(Role.PRIMARY, Sync.REPLICATING, behind, "mirrored by DRBD resource " + resource);
        }
        if (now.isConnected()) {
            return new State(Role.PRIMARY, Sync.SYNCING, now.outOfSync(), "DRBD: " + now.replication(), now.resync());
        }
        String why = now.isStandAlone() && !record.session().isEmpty()
                ? standAlone(resource, diverged)
                : "DRBD: " + now.connection();
        return new State(Role.PRIMARY, Sync.SOLO, now.outOfSync(), why);
    }

    private static State replica(DrbdFacts facts, DrbdStatus now, String resource, Evidence diverged) {
        MirrorRecord record = facts.record();
        if (now.isInconsistent()) {
            return new State(Role.SECONDARY, Sync.INCONSISTENT, now.outOfSync(), inconsistent(record, now));
        }
        if (!now.isConsistent()) {
            return unusable(record, disk(record, now));
        }
        if (isStandalone(facts) && !now.isConnected()) {
            return new State(Role.IDLE, Sync.SOLO, 0, "DRBD: " + now.connection());
        }
        if (now.disk() == Disk.Outdated) {
            return new State(
                    Role.SECONDARY, Sync.OUTDATED, 0, "DRBD: Outdated, the primary continued without this replica");
        }
        if (now.hasEveryWrite()) {
            // A replica that was not following cannot tell whether its resync ended before the primary's disk failed.
            Sync unconfirmed = record.sync() == Sync.LOST ? Sync.LOST : Sync.OUTDATED;
            String why = "the primary's disk has failed, and the primary has not confirmed this replica";
            return !now.isPeerDetached() || DrbdFacts.isFollowing(record)
                    ? new State(Role.SECONDARY, Sync.REPLICATING, 0, "")
                    : new State(Role.SECONDARY, unconfirmed, 0, why);
        }
        if (now.isEqual()) {
            return new State(record.role(), Sync.CLEAN, 0, "");
        }
        if (record.role() == Role.SECONDARY && now.isStandAlone() && !facts.isManaged()) {
            return unusable(record, standAlone(resource, diverged));
        }
        return new State(record.role(), lost(record), 0, "DRBD: " + now.connection());
    }

    private static String inconsistent(MirrorRecord record, DrbdStatus now) {
        if (now.isConnected()) {
            return "DRBD: " + now.replication();
        }
        if (record.volume().managedDrbd().isEmpty()) {
            return "the resync is incomplete and continues when the primary connects; to reconnect, run: drbdadm connect "
                    + record.volume().drbd().orElseThrow();
        }
        return record.claim().isNone() || now.outOfSync() >= now.bytes()
                ? "waiting for the primary to start the full synchronization"
                : "the resync was interrupted and resumes when the primary is back";
    }

    private static Sync lost(MirrorRecord record) {
        return DrbdFacts.isFollowing(record) ? Sync.LOST : record.sync();
    }

    private static String disk(MirrorRecord record, DrbdStatus now) {
        String resource = record.volume().drbd().orElseThrow();
        String state = "the disk of DRBD resource " + resource + " is " + now.disk();
        return record.volume().managedDrbd().isPresent() || !now.isDetached()
                ? state
                : state + "; repair the disk, then run: drbdadm attach " + resource;
    }

    private static String standAlone(String resource, Evidence diverged) {
        return switch (diverged) {
            case YES -> "DRBD dropped the connection: " + splitBrain(resource);
            case NO ->
                "DRBD is not connected (StandAlone); if it stays so while both agents run, see dmesg on both appliances";
            case UNKNOWN ->
                "DRBD is not connected (StandAlone), and the kernel log is unreadable, so the replicas may have diverged; see dmesg on the other appliance";
        };
    }

    static String splitBrain(String resource) {
        return "the replicas have diverged (split brain); to discard the writes of a secondary, run there: drbdadm disconnect "
                + resource + " (unless it is StandAlone), then drbdadm connect --discard-my-data " + resource
                + ", then on the other appliance: drbdadm adjust " + resource;
    }
}
