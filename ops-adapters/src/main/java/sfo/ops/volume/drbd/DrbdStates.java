package sfo.ops.volume.drbd;

import java.util.Optional;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/**
 * Translates DRBD states into mirror states. A state that needs an administrator includes the command that repairs it;
 * this class repairs nothing.
 */
final class DrbdStates {
    private DrbdStates() {}

    /**
     * @param record the local record
     * @param now the kernel's status; empty while the resource is not up
     * @param alone whether DRBD's own metadata records writes that the peer lacks
     * @param diverged whether DRBD has detected a split brain
     */
    static MirrorState of(MirrorRecord record, Optional<DrbdStatus> now, boolean alone, boolean diverged) {
        String resource = record.volume().drbd().orElseThrow();
        boolean primary = now.filter(DrbdStatus::isPrimary).isPresent();
        if (record.role() == Role.PRIMARY && !primary) {
            Sync ended = alone || record.sync() != Sync.REPLICATING ? Sync.SOLO : Sync.LOST;
            String how = ended == Sync.SOLO ? "standalone" : "replicating";
            return record.state(Role.IDLE, ended, 0, "was primary (" + how + ") when it stopped");
        }
        if (now.isEmpty()) {
            return record.state(record.role(), lost(record), 0, "DRBD resource " + resource + " is not up");
        }
        return primary
                ? primary(record, now.get(), resource, diverged)
                : replica(record, now.get(), resource, diverged);
    }

    /**
     * Why a resource cannot become a volume in its current state, with the remedy.
     *
     * @param ours whether it is already a volume
     * @param alone whether the local disk has writes that the peer lacks and cannot currently receive
     * @param diverged whether DRBD has detected a split brain
     */
    static Optional<String> unfit(String resource, DrbdStatus now, boolean ours, boolean alone, boolean diverged) {
        String why = "";
        if (now.isPrimary() && !ours) {
            why = " is already primary on this appliance; unmount it, then run: drbdadm secondary " + resource;
        } else if (now.disk().equals("Inconsistent") && now.peerDisk().equals("Inconsistent")) {
            why =
                    " is Inconsistent on both appliances; on the appliance with the correct data, run: drbdadm primary --force "
                            + resource + ", then drbdadm secondary " + resource;
        } else if (alone && diverged) {
            why = " is disconnected: " + splitBrain(resource);
        } else if (alone) {
            why =
                    " is disconnected and has local writes that the peer does not have; run on both appliances: drbdadm adjust "
                            + resource;
        }
        return why.isEmpty() ? Optional.empty() : Optional.of("DRBD resource " + resource + why);
    }

    private static MirrorState primary(MirrorRecord record, DrbdStatus now, String resource, boolean diverged) {
        if (record.role() != Role.PRIMARY) {
            return record.state(
                    Role.PRIMARY,
                    Sync.FAILED,
                    0,
                    "DRBD resource " + resource
                            + " was promoted outside the agent; to demote it, run: drbdadm secondary " + resource);
        }
        if (!now.disk().equals("UpToDate")) {
            return record.state(
                    Role.PRIMARY, now.peerHasEveryWrite() ? Sync.REPLICATING : Sync.FAILED, 0, disk(record, now));
        }
        if (now.frozen() && record.volume().managedDrbd().isPresent()) {
            return record.state(Role.PRIMARY, Sync.BLOCKED, 0, "writes wait for the replica vote");
        }
        if (now.isPeerDetached()) {
            return record.state(Role.PRIMARY, Sync.SOLO, now.outOfSync(), "the replica's disk has failed");
        }
        if (now.isEqual()) {
            return record.state(
                    Role.PRIMARY,
                    Sync.REPLICATING,
                    now.isVerifying() ? 0 : now.outOfSync(),
                    "mirrored by DRBD resource " + resource);
        }
        if (now.isConnected()) {
            return record.state(Role.PRIMARY, Sync.SYNCING, now.outOfSync(), "DRBD: " + now.replication())
                    .withResync(now.resync());
        }
        String why = now.connection().equals("StandAlone") && !record.session().isEmpty()
                ? standAlone(resource, diverged)
                : "DRBD: " + now.connection();
        return record.state(Role.PRIMARY, Sync.SOLO, now.outOfSync(), why);
    }

    private static MirrorState replica(MirrorRecord record, DrbdStatus now, String resource, boolean diverged) {
        if (record.role() == Role.IDLE && record.sync() == Sync.SOLO && now.isConsistent() && !now.isConnected()) {
            return record.state(Role.IDLE, Sync.SOLO, 0, "DRBD: " + now.connection());
        }
        switch (now.disk()) {
            case "UpToDate", "Consistent" -> {}
            case "Inconsistent" -> {
                return record.state(Role.SECONDARY, Sync.INCONSISTENT, now.outOfSync(), inconsistent(record, now));
            }
            case "Outdated" -> {
                return record.state(
                        Role.SECONDARY, Sync.OUTDATED, 0, "DRBD: Outdated, the primary continued without this replica");
            }
            default -> {
                return record.state(record.role(), Sync.FAILED, 0, disk(record, now));
            }
        }
        if (now.hasEveryWrite()) {
            return record.state(Role.SECONDARY, Sync.REPLICATING, 0, "");
        }
        if (now.isEqual()) {
            return record.state(record.role(), Sync.CLEAN, 0, "");
        }
        if (record.role() == Role.SECONDARY
                && now.isStandAlone()
                && record.volume().managedDrbd().isEmpty()) {
            return record.state(Role.SECONDARY, Sync.FAILED, 0, standAlone(resource, diverged));
        }
        return record.state(record.role(), lost(record), 0, "DRBD: " + now.connection());
    }

    private static String inconsistent(MirrorRecord record, DrbdStatus now) {
        if (now.isConnected()) {
            return "DRBD: " + now.replication();
        }
        if (record.volume().managedDrbd().isEmpty()) {
            return "the resync is incomplete and continues when the primary connects; to reconnect, run: drbdadm connect "
                    + DrbdVolume.resource(record.volume());
        }
        return record.claim().isNone() || now.outOfSync() >= now.bytes()
                ? "waiting for the primary to start the full synchronization"
                : "the resync was interrupted and resumes when the primary is back";
    }

    private static Sync lost(MirrorRecord record) {
        return isFollowing(record) ? Sync.LOST : record.sync();
    }

    /** Whether the record describes a working link. That includes the link to a primary that was demoted for its shutdown. */
    static boolean isFollowing(MirrorRecord record) {
        return record.sync() == Sync.REPLICATING || (record.role() == Role.SECONDARY && record.sync() == Sync.CLEAN);
    }

    private static String disk(MirrorRecord record, DrbdStatus now) {
        String resource = DrbdVolume.resource(record.volume());
        String state = "the disk of DRBD resource " + resource + " is " + now.disk();
        return record.volume().managedDrbd().isPresent() || !now.isDetached()
                ? state
                : state + "; repair the disk, then run: drbdadm attach " + resource;
    }

    private static String standAlone(String resource, boolean diverged) {
        return diverged
                ? "DRBD dropped the connection: " + splitBrain(resource)
                : "DRBD is not connected (StandAlone); if it stays so while both agents run, see dmesg on both appliances";
    }

    private static String splitBrain(String resource) {
        return "the replicas have diverged (split brain); to discard the writes of a secondary, run there: drbdadm disconnect "
                + resource + " (unless it is StandAlone), then drbdadm connect --discard-my-data " + resource
                + ", then on the other appliance: drbdadm adjust " + resource;
    }
}
