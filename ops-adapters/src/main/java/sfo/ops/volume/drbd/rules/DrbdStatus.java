package sfo.ops.volume.drbd.rules;

import java.util.Optional;
import sfo.protocol.model.ResyncProgress;

/**
 * The kernel's status of a single-volume DRBD resource and its replica. The states print as DRBD spells them.
 *
 * @param outOfSync the number of bytes known to be out of sync
 * @param bytes the size of the device
 * @param quorum false only if DRBD 9 reports that quorum is lost
 * @param frozen whether I/O is suspended because the replica was lost
 * @param stalled whether I/O is suspended because no disk that can be reached is up to date
 */
public record DrbdStatus(
        boolean isPrimary,
        Connection connection,
        boolean isPeerPrimary,
        Disk disk,
        Disk peerDisk,
        Replication replication,
        long outOfSync,
        long bytes,
        boolean quorum,
        boolean frozen,
        boolean stalled,
        String minor) {

    /** {@code CHANGING} stands for the short states between the others. */
    public enum Connection {
        STAND_ALONE("StandAlone"),
        CONNECTING("Connecting"),
        CONNECTED("Connected"),
        CHANGING("Unconnected");

        private final String label;

        Connection(String label) {
            this.label = label;
        }

        @Override
        public String toString() {
            return label;
        }
    }

    /** {@code FAILED} lasts while the failure handler runs, and is followed by {@code DISKLESS}. */
    public enum Disk {
        DISKLESS("Diskless"),
        ATTACHING("Attaching"),
        DETACHING("Detaching"),
        FAILED("Failed"),
        NEGOTIATING("Negotiating"),
        INCONSISTENT("Inconsistent"),
        OUTDATED("Outdated"),
        CONSISTENT("Consistent"),
        UP_TO_DATE("UpToDate"),
        UNKNOWN("DUnknown");

        private final String label;

        Disk(String label) {
            this.label = label;
        }

        @Override
        public String toString() {
            return label;
        }
    }

    /** {@code UNKNOWN} stands for any state that is not listed. */
    public enum Replication {
        OFF("Off"),
        ESTABLISHED("Established"),
        STARTING_SOURCE("StartingSyncS"),
        STARTING_TARGET("StartingSyncT"),
        BITMAP_SOURCE("WFBitMapS"),
        BITMAP_TARGET("WFBitMapT"),
        AWAITING_UUID("WFSyncUUID"),
        SYNC_SOURCE("SyncSource"),
        SYNC_TARGET("SyncTarget"),
        PAUSED_SOURCE("PausedSyncS"),
        PAUSED_TARGET("PausedSyncT"),
        VERIFY_SOURCE("VerifyS"),
        VERIFY_TARGET("VerifyT"),
        AHEAD("Ahead"),
        BEHIND("Behind"),
        UNKNOWN("Unknown");

        private final String label;

        Replication(String label) {
            this.label = label;
        }

        @Override
        public String toString() {
            return label;
        }
    }

    public boolean isConnected() {
        return connection == Connection.CONNECTED;
    }

    public boolean isStandAlone() {
        return connection == Connection.STAND_ALONE;
    }

    public boolean isInconsistent() {
        return disk == Disk.INCONSISTENT;
    }

    /**
     * The progress of an outgoing resync, running or paused. It is measured as the part of the device that is in sync.
     */
    Optional<ResyncProgress> resync() {
        return replication == Replication.SYNC_SOURCE || replication == Replication.PAUSED_SOURCE
                ? Optional.of(ResyncProgress.copying(Math.max(0, bytes - outOfSync), bytes))
                : Optional.empty();
    }

    /** Whether the local disk has failed, or is missing. */
    public boolean isDetached() {
        return disk == Disk.DISKLESS || disk == Disk.FAILED || disk == Disk.DETACHING;
    }

    public boolean isPeerDetached() {
        return peerDisk == Disk.DISKLESS || peerDisk == Disk.FAILED;
    }

    public boolean isConsistent() {
        return disk == Disk.UP_TO_DATE || disk == Disk.CONSISTENT || disk == Disk.OUTDATED;
    }

    public boolean isVerifying() {
        return replication == Replication.VERIFY_SOURCE || replication == Replication.VERIFY_TARGET;
    }

    /** Whether both sides have every write. */
    public boolean isEqual() {
        return isConnected()
                && (replication == Replication.ESTABLISHED || isVerifying())
                && disk == Disk.UP_TO_DATE
                && peerDisk == Disk.UP_TO_DATE;
    }

    /**
     * Whether DRBD says that the peer has every write of this side, whatever the state of the local disk. DRBD 8.4 also
     * says so of a stale peer, if the local disk fails just as a resync starts.
     */
    public boolean peerHasEveryWrite() {
        return isEqual() || (isConnected() && peerDisk == Disk.UP_TO_DATE && !isConsistent());
    }

    /** The replica's view of {@link #peerHasEveryWrite}. */
    public boolean hasEveryWrite() {
        return isPeerPrimary
                && (isEqual()
                        || (isConnected()
                                && disk == Disk.UP_TO_DATE
                                && (isPeerDetached() || peerDisk == Disk.INCONSISTENT)));
    }
}
