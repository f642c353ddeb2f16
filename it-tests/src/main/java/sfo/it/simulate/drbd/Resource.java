package sfo.it.simulate.drbd;

import java.util.Optional;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.DrbdStatus.Connection;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.drbd.rules.DrbdStatus.Replication;
import sfo.ops.volume.state.Evidence;

/** One machine's DRBD resource. The comments name the functions of Linux 6.1 that a method imitates. */
public final class Resource {
    private final Kernels kernels;
    Platter platter = new Platter();
    /** Runs as the {@code local-io-error} handler does: before the peer learns of the failure. */
    Runnable onDiskFailure = () -> {};

    boolean up;
    boolean primary;
    boolean frozen;
    boolean stalled;
    /** {@code on-no-data-accessible suspend-io} */
    boolean stallsWithoutData = true;

    boolean discards;
    /** {@code pause-sync} */
    boolean pausesSync;
    /** Whether the handler waits to disconnect a primary that ends its freeze by itself. */
    boolean hangsUpAtThaw;

    Connection connection = Connection.StandAlone;
    Disk disk = Disk.Diskless;
    Replication replication = Replication.Off;
    /** The generation that a primary serves, which it remembers without its disk. */
    int exposed;
    /** The writes that are on the local disk, and wait for the peer. */
    long held;

    private boolean fencing;
    private boolean broken;

    Resource(Kernels kernels) {
        this.kernels = kernels;
    }

    Resource peer() {
        return this == kernels.a ? kernels.b : kernels.a;
    }

    boolean isAttached() {
        return disk != Disk.Diskless;
    }

    boolean isConnected() {
        return connection == Connection.Connected;
    }

    boolean isSyncPaused() {
        return pausesSync || peer().pausesSync;
    }

    public Optional<DrbdStatus> status() {
        return up
                ? Optional.of(new DrbdStatus(
                        primary,
                        connection,
                        isConnected() && peer().primary,
                        disk,
                        peerDisk(),
                        replication == Replication.SyncSource && isSyncPaused() ? Replication.PausedSyncS : replication,
                        0,
                        0,
                        true,
                        frozen,
                        stalled,
                        "100"))
                : Optional.empty();
    }

    /** sanitize_state: Outdated vanishes on an established connection, even if its resync was aborted. */
    private Disk peerDisk() {
        if (!isConnected()) {
            return Disk.DUnknown;
        }
        return peer().disk == Disk.Outdated && replication == Replication.Established ? Disk.UpToDate : peer().disk;
    }

    public Evidence wroteAlone() {
        return (up ? isAttached() : !broken) ? Evidence.of(platter.bitmapUuid != 0) : Evidence.UNKNOWN;
    }

    /** The writes that a client can read here; empty if requests fail. */
    Optional<Long> readable() {
        if (disk == Disk.UpToDate) {
            return Optional.of(platter.data);
        }
        return peerDisk() == Disk.UpToDate ? Optional.of(peer().platter.data) : Optional.empty();
    }

    /** Attaches the disk, unless it is broken. */
    public void start() {
        up = true;
        disk = broken ? Disk.Diskless : platter.state;
        exposed = platter.current;
    }

    /** Also stands for a power cut, because the activity log covers what the bitmap would lose. */
    public void stop() {
        if (primary) {
            platter.crashed = true;
            platter.dirty |= Platter.OLD_BLOCK;
        }
        primary = false;
        pausesSync = false;
        frozen = false;
        stalled = false;
        fencing = false;
        held = 0;
        disk = Disk.Diskless;
        hangUp();
        up = false;
    }

    public void listen() {
        if (up && connection == Connection.StandAlone) {
            connection = Connection.Connecting;
        }
    }

    /** {@code disconnect --force} */
    public void hangUp() {
        discards = false;
        if (isConnected()) {
            kernels.dropLink(Optional.of(this));
        } else {
            connection = Connection.StandAlone;
            tryToFence();
        }
    }

    public void setFencing(boolean on) {
        fencing = on;
    }

    /** drbd_set_role */
    public boolean promote(boolean force) {
        if (force && disk == Disk.Outdated) {
            setDisk(Disk.UpToDate);
        }
        if (readable().isEmpty() || (isConnected() ? peer().primary : fencing)) {
            return false;
        }
        primary = true;
        if (!isConnected() || !peer().isAttached()) {
            startGeneration();
        } else if (!isAttached()) {
            peer().startGeneration();
        }
        writeMetadata();
        return true;
    }

    public void demote() {
        primary = false;
    }

    /** Returns whether the write was acknowledged. */
    public boolean write() {
        if (!primary || frozen || stalled || readable().isEmpty()) {
            return false;
        }
        long block = kernels.nextBlock();
        boolean remote = isConnected() && peer().isAttached() && replication != Replication.WFBitMapS;
        if (isAttached()) {
            store(block, !remote);
        }
        if (remote) {
            peer().store(block, !isAttached());
        }
        kernels.acknowledged |= block;
        return true;
    }

    /** Starts a write that reaches the local disk, but not the peer. */
    void writeLocally() {
        if (primary && isConnected() && disk == Disk.UpToDate) {
            held = kernels.nextBlock();
            store(held, true);
        }
    }

    void store(long blocks, boolean alone) {
        platter.data |= blocks;
        platter.dirty = alone ? platter.dirty | blocks : platter.dirty & ~blocks;
    }

    /** {@code resume-io} */
    public void resume() {
        if (frozen || stalled) {
            stalled = false;
            thaw();
            startGeneration();
        }
    }

    void thaw() {
        hangsUpAtThaw = false;
        frozen = false;
        if (!stalled) {
            kernels.acknowledged |= held;
            held = 0;
        }
    }

    /** sanitize_state */
    private void stallWithoutData() {
        stalled |= stallsWithoutData && primary && readable().isEmpty();
    }

    /** @param peerWas the state of the peer's disk on the connection */
    void onLinkLost(Disk peerWas) {
        stallWithoutData();
        if (primary && isAttached() && fencing && peerWas != Disk.Inconsistent && peerWas != Disk.Outdated) {
            frozen = true;
        } else if (primary) {
            thaw();
            startGeneration();
        }
        writeMetadata();
        tryToFence();
    }

    /** conn_try_outdate_peer: a primary without a disk fences nobody, and ends its freeze. */
    private void tryToFence() {
        if (frozen && !isAttached()) {
            connection = hangsUpAtThaw ? Connection.StandAlone : connection;
            thaw();
        }
    }

    /** drbd_uuid_new_current. A primary without a disk adopts its replica's generation. */
    void startGeneration() {
        if (disk == Disk.UpToDate && platter.bitmapUuid == 0) {
            exposed = kernels.nextUuid();
            if (isConnected() && !peer().isAttached()) {
                peer().exposed = exposed;
            }
            if (writeMetadata()) {
                platter.bitmapUuid = platter.current;
                platter.current = exposed;
            }
        }
    }

    void setDisk(Disk state) {
        if (isAttached()) {
            disk = state;
            if (writeMetadata()) {
                platter.state = state;
            }
        }
    }

    /** Returns whether the write succeeded. */
    boolean writeMetadata() {
        if (broken) {
            failDisk();
        }
        return isAttached();
    }

    /** Makes the disk fail at the next write of its metadata, which every change of the connection causes. */
    public void breakMetadata() {
        broken = true;
    }

    /** after_state_ch */
    public void failDisk() {
        broken = true;
        if (!isAttached()) {
            return;
        }
        disk = Disk.Diskless;
        if (isConnected()) {
            replication = Replication.Established;
        }
        stallWithoutData();
        onDiskFailure.run();
        if (isConnected()) {
            peer().onPeerDiskless();
        }
    }

    void onPeerDiskless() {
        replication = Replication.Established;
        if (disk == Disk.Outdated) {
            setDisk(Disk.UpToDate);
        }
        stallWithoutData();
        if (primary || peer().primary) {
            startGeneration();
        }
    }

    public void repairDisk() {
        broken = false;
    }

    boolean isBroken() {
        return broken;
    }
}
