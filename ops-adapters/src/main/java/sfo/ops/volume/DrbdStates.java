package sfo.ops.volume;

import java.util.Optional;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/** DRBD's states in the words of mirrors, each that needs a hand with the command that mends it. Nothing is resolved here. */
final class DrbdStates {
    private DrbdStates() {}

    /**
     * @param record what was recorded of this side
     * @param now what the kernel says; empty while the resource is not up
     * @param alone whether DRBD's own metadata tells of writes that the other side lacks
     */
    static MirrorState of(MirrorRecord record, Optional<DrbdStatus> now, boolean alone) {
        String resource = record.volume().drbd().orElseThrow();
        boolean primary = now.filter(DrbdStatus::isPrimary).isPresent();
        if (record.role() == Role.PRIMARY && !primary) {
            Sync ended = alone || record.sync() != Sync.REPLICATING ? Sync.SOLO : Sync.LOST;
            String how = ended == Sync.SOLO ? "alone" : "replicating";
            return record.state(Role.IDLE, ended, 0, "was primary, and " + how + ", when it ended");
        }
        if (now.isEmpty()) {
            return record.state(record.role(), lost(record), 0, "DRBD resource " + resource + " is not up");
        }
        return primary ? primary(record, now.get(), resource) : replica(record, now.get(), resource);
    }

    /**
     * Why a resource cannot become a volume as it is, and what mends that.
     *
     * @param ours whether it is one already
     * @param alone whether this side has writes that the other one lacks, and cannot get now
     */
    static Optional<String> unfit(String resource, DrbdStatus now, boolean ours, boolean alone) {
        String why = "";
        if (now.isPrimary() && !ours) {
            why = " is primary here already; release it first: umount it, then drbdadm secondary " + resource;
        } else if (now.disk().equals("Inconsistent") && now.peerDisk().equals("Inconsistent")) {
            why = " has no side with good data yet; on the one that is right: drbdadm primary --force " + resource
                    + ", then drbdadm secondary " + resource;
        } else if (alone) {
            why =
                    " has writes here that its other side lacks, and is not connected; run on both appliances: drbdadm adjust "
                            + resource + "; if both sides have some, drbdadm connect --discard-my-data " + resource
                            + " gives up those of the side where it is typed";
        }
        return why.isEmpty() ? Optional.empty() : Optional.of("DRBD resource " + resource + why);
    }

    private static MirrorState primary(MirrorRecord record, DrbdStatus now, String resource) {
        if (record.role() != Role.PRIMARY) {
            return record.state(
                    Role.PRIMARY,
                    Sync.FAILED,
                    0,
                    "DRBD resource " + resource + " was made primary by another hand; to end that: drbdadm secondary "
                            + resource);
        }
        if (!now.disk().equals("UpToDate")) {
            return record.state(Role.PRIMARY, Sync.FAILED, 0, disk(now, resource));
        }
        if (now.isEqual()) {
            return record.state(Role.PRIMARY, Sync.REPLICATING, 0, "mirrored by DRBD resource " + resource);
        }
        if (now.isConnected()) {
            return record.state(Role.PRIMARY, Sync.SYNCING, now.outOfSync(), "DRBD: " + now.replication());
        }
        String why = now.connection().equals("StandAlone") && !record.session().isEmpty()
                ? dropped(resource)
                : "DRBD: " + now.connection();
        return record.state(Role.PRIMARY, Sync.SOLO, now.outOfSync(), why);
    }

    private static MirrorState replica(MirrorRecord record, DrbdStatus now, String resource) {
        switch (now.disk()) {
            case "UpToDate", "Consistent" -> {}
            case "Inconsistent" -> {
                return record.state(
                        Role.SECONDARY,
                        Sync.INCONSISTENT,
                        now.outOfSync(),
                        now.isConnected()
                                ? "DRBD: " + now.replication()
                                : "a resynchronisation was cut off, and goes on when its primary is back: drbdadm connect "
                                        + resource);
            }
            case "Outdated" -> {
                return record.state(Role.SECONDARY, Sync.OUTDATED, 0, "DRBD: Outdated, its primary went on without it");
            }
            default -> {
                return record.state(record.role(), Sync.FAILED, 0, disk(now, resource));
            }
        }
        if (now.isEqual()) {
            return now.peerRole().equals("Primary")
                    ? record.state(Role.SECONDARY, Sync.REPLICATING, 0, "")
                    : record.state(record.role(), Sync.CLEAN, 0, "");
        }
        if (record.role() == Role.SECONDARY && now.connection().equals("StandAlone")) {
            return record.state(Role.SECONDARY, Sync.FAILED, 0, dropped(resource));
        }
        return record.state(record.role(), lost(record), 0, "DRBD: " + now.connection());
    }

    private static Sync lost(MirrorRecord record) {
        return record.sync() == Sync.REPLICATING ? Sync.LOST : record.sync();
    }

    private static String disk(DrbdStatus now, String resource) {
        return "the disk of DRBD resource " + resource + " is " + now.disk() + "; mend it, then: drbdadm attach "
                + resource;
    }

    /** DRBD goes by itself to StandAlone for no other reason than these. */
    private static String dropped(String resource) {
        return "DRBD dropped the connection: both sides have writes of their own (split brain), or their settings differ (dmesg"
                + " tells); to give up what one side has, there: drbdadm connect --discard-my-data " + resource
                + ", then on the other: drbdadm connect " + resource;
    }
}
