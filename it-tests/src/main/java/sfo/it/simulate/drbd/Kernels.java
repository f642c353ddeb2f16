package sfo.it.simulate.drbd;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.volume.drbd.rules.DrbdStatus.Connection;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.drbd.rules.DrbdStatus.Replication;

/** Two resources and the link between them. They start connected, secondary and up to date. */
public final class Kernels {
    public final Resource a = new Resource(this);
    public final Resource b = new Resource(this);

    /** The writes that have completed without an error. */
    long acknowledged;
    /** Counts the connections, and so stands for the ports of the current one. */
    int link;

    private boolean plugged = true;
    private int blocks;
    private int uuids;

    public Kernels() {
        int first = nextUuid();
        for (Resource resource : List.of(a, b)) {
            resource.platter.current = first;
            resource.platter.state = Disk.UpToDate;
            resource.start();
            resource.listen();
        }
        settle();
    }

    long nextBlock() {
        return 1L << blocks++;
    }

    int nextUuid() {
        return ++uuids;
    }

    /** Cuts the link while a write is on its way. */
    public void unplug() {
        unplug(() -> {});
    }

    /** @param unnoticed what happens before the kernels notice the cut */
    public void unplug(Runnable unnoticed) {
        plugged = false;
        a.writeLocally();
        b.writeLocally();
        unnoticed.run();
        if (a.isConnected()) {
            dropLink(Optional.empty());
        }
    }

    public void plug() {
        plugged = true;
    }

    void dropLink(Optional<Resource> hungUp) {
        Disk onA = a.disk;
        Disk onB = b.disk;
        for (Resource resource : List.of(a, b)) {
            resource.connection = hungUp.equals(Optional.of(resource)) ? Connection.StandAlone : Connection.Connecting;
            resource.replication = Replication.Off;
        }
        a.onLinkLost(onB);
        b.onLinkLost(onA);
    }

    /** Does all that the kernels do by themselves. */
    public void settle() {
        for (int phase = 0; phase < 3; phase++) {
            advance();
        }
    }

    /** Takes one step: the handshake, the start of the resync, or its end. */
    void advance() {
        if (plugged && a.connection == Connection.Connecting && b.connection == Connection.Connecting) {
            handshake();
            return;
        }
        Resource source = a.replication == Replication.WFBitMapS || a.replication == Replication.SyncSource ? a : b;
        if (source.replication == Replication.WFBitMapS) {
            source.platter.dirty |= source.peer().platter.dirty;
            enter(source, Replication.SyncSource, Replication.SyncTarget);
            source.peer().setDisk(Disk.Inconsistent);
            source.writeMetadata();
        } else if (source.replication == Replication.SyncSource
                && !source.isSyncPaused()
                && source.writeMetadata()
                && source.peer().writeMetadata()) {
            finishResync(source, source.peer());
        }
    }

    private static void enter(Resource resource, Replication own, Replication peers) {
        resource.replication = own;
        resource.peer().replication = peers;
    }

    /** drbd_resync_finished */
    private static void finishResync(Resource source, Resource target) {
        Platter from = source.platter;
        long data = (target.platter.data & ~from.dirty) | (from.data & from.dirty);
        boolean rotten = (from.dirty & Platter.OLD_BLOCK) == 0 ? target.platter.rotten : from.rotten;
        from.crashed = false;
        from.history |= from.bitmapUuid == 0 ? 0 : 1L << from.bitmapUuid;
        from.bitmapUuid = 0;
        from.dirty = 0;
        target.platter = from.copy();
        target.platter.data = data;
        target.platter.rotten = rotten;
        target.exposed = from.current;
        target.disk = from.state;
        enter(source, Replication.Established, Replication.Established);
    }

    /** receive_uuids and drbd_sync_handshake */
    private void handshake() {
        for (Resource resource : List.of(a, b)) {
            if (resource.primary && !resource.isAttached() && resource.exposed != resource.peer().exposed) {
                resource.hangUp();
                return;
            }
        }
        if (!a.isAttached() || !b.isAttached()) {
            connect();
            (a.isAttached() ? a : b).onPeerDiskless();
        } else if (a.platter.current == b.platter.current
                && a.disk != Disk.Inconsistent
                && b.disk != Disk.Inconsistent) {
            connect();
            a.setDisk(Disk.UpToDate);
            b.setDisk(Disk.UpToDate);
        } else {
            Optional<Resource> source = Stream.of(a, b)
                    .filter(Kernels::isNewer)
                    .findFirst()
                    .or(() -> Stream.of(a, b).filter(it -> it.peer().discards).findFirst())
                    .filter(it -> !it.peer().primary);
            source.ifPresentOrElse(this::beginResync, () -> List.of(a, b).forEach(Resource::hangUp));
        }
    }

    /** drbd_uuid_compare, and the rule that an inconsistent disk is always the target. */
    private static boolean isNewer(Resource resource) {
        int theirs = resource.peer().platter.current;
        return resource.disk != Disk.Inconsistent
                && (resource.peer().disk == Disk.Inconsistent
                        || resource.platter.bitmapUuid == theirs
                        || resource.platter.remembers(theirs));
    }

    private void beginResync(Resource source) {
        Resource target = source.peer();
        int base = source.platter.bitmapUuid;
        boolean byBitmap = target.platter.current == source.platter.current
                || (base != 0 && (base == target.platter.current || base == target.platter.bitmapUuid));
        connect();
        source.platter.dirty |= byBitmap ? 0 : -1L;
        enter(source, Replication.WFBitMapS, Replication.WFBitMapT);
        if (target.disk == Disk.UpToDate) {
            target.setDisk(Disk.Outdated);
        }
        source.setDisk(Disk.UpToDate);
    }

    private void connect() {
        link++;
        enter(a, Replication.Established, Replication.Established);
        for (Resource resource : List.of(a, b)) {
            resource.connection = Connection.Connected;
            resource.discards = false;
            if ((resource.frozen || resource.stalled) && resource.peer().isAttached()) {
                resource.peer().store(resource.held, !resource.isAttached());
            } else if (resource.stalled) {
                // The replica answers with an error. I4 does not cover that after the primary's disk has failed.
                resource.held = 0;
            }
            resource.stalled = false;
            resource.thaw();
        }
    }
}
