package sfo.ops.volume.drbd.rules;

import java.util.Optional;
import sfo.protocol.model.ResyncProgress;

/**
 * The kernel's status of a single-volume DRBD resource and its replica. The states are named as DRBD spells them.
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

    /** {@code Unconnected} stands for the short states between the others. */
    public enum Connection {
        StandAlone,
        Connecting,
        Connected,
        Unconnected
    }

    /** {@code Failed} lasts while the failure handler runs, and is followed by {@code Diskless}. */
    public enum Disk {
        Diskless,
        Attaching,
        Detaching,
        Failed,
        Negotiating,
        Inconsistent,
        Outdated,
        Consistent,
        UpToDate,
        DUnknown
    }

    /** {@code Unknown} stands for any state that is not listed. */
    public enum Replication {
        Off,
        Established,
        StartingSyncS,
        StartingSyncT,
        WFBitMapS,
        WFBitMapT,
        WFSyncUUID,
        SyncSource,
        SyncTarget,
        PausedSyncS,
        PausedSyncT,
        VerifyS,
        VerifyT,
        Ahead,
        Behind,
        Unknown
    }

    public boolean isConnected() {
        return connection == Connection.Connected;
    }

    public boolean isStandAlone() {
        return connection == Connection.StandAlone;
    }

    public boolean isInconsistent() {
        return disk == Disk.Inconsistent;
    }

    /**
     * The progress of an outgoing resync, running or paused. It is measured as the part of the device that is in sync.
     */
    Optional<ResyncProgress> resync() {
        return replication == Replication.SyncSource || replication == Replication.PausedSyncS
                ? Optional.of(ResyncProgress.copying(Math.max(0, bytes - outOfSync), bytes))
                : Optional.empty();
    }

    /** Whether the local disk has failed, or is missing. */
    public boolean isDetached() {
        return disk == Disk.Diskless || disk == Disk.Failed || disk == Disk.Detaching;
    }

    public boolean isPeerDetached() {
        return peerDisk == Disk.Diskless || peerDisk == Disk.Failed;
    }

    public boolean isConsistent() {
        return disk == Disk.UpToDate || disk == Disk.Consistent || disk == Disk.Outdated;
    }

    public boolean isVerifying() {
        return replication == Replication.VerifyS || replication == Replication.VerifyT;
    }

    /** Whether both sides have every write. */
    public boolean isEqual() {
        return isConnected()
                && (replication == Replication.Established || isVerifying())
                && disk == Disk.UpToDate
                && peerDisk == Disk.UpToDate;
    }

    /**
     * Whether DRBD says that the peer has every write of this side, whatever the state of the local disk. DRBD 8.4 also
     * says so of a stale peer, if the local disk fails just as a resync starts.
     */
    public boolean peerHasEveryWrite() {
        return isEqual() || (isConnected() && peerDisk == Disk.UpToDate && !isConsistent());
    }

    /** The replica's view of {@link #peerHasEveryWrite}. */
    public boolean hasEveryWrite() {
        return isPeerPrimary
                && (isEqual()
                        || (isConnected()
                                && disk == Disk.UpToDate
                                && (isPeerDetached() || peerDisk == Disk.Inconsistent)));
    }
}
