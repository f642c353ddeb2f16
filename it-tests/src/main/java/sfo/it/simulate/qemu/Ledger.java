package sfo.it.simulate.qemu;

import sfo.it.simulate.qemu.Violation.Property;
import sfo.ops.volume.qemu.rules.Job;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/** The writes that clients were told are stored, and the properties that protect them (I4). */
final class Ledger {
    private final Pair pair;

    /** Must stay on a disk or in a split-brain copy. */
    private long toKeep;

    /** Must be on the volume that clients use. */
    private long toServe;

    /**
     * QEMU acknowledged these after its job had failed, and the agent has not recorded that. No rule can know of them,
     * so they are not saved when the primary returns as the standby.
     */
    private long unrecorded;

    /**
     * The replica lacks these because of a disk error, and its link is still up. I4 does not cover them until the agent
     * has reacted, so even a failover without {@code --accept-loss} can lose them.
     */
    private long unannounced;

    Ledger(Pair pair) {
        this.pair = pair;
    }

    void onAcknowledged(long write, Machine primary) {
        toKeep |= write;
        toServe |= write;
        Daemon daemon = primary.daemon;
        if (daemon != null && daemon.job == Job.FAILED) {
            unrecorded |= primary.record.sync() == Sync.SOLO ? 0 : write;
            unannounced |= daemon.connected ? write : 0;
        }
    }

    void onStored(Machine machine) {
        if (machine.record.role() == Role.PRIMARY && machine.record.sync() == Sync.SOLO) {
            unrecorded &= ~machine.disk;
        }
    }

    /** The agent of a standalone primary has told the voters and the standby. */
    void onAnnounced() {
        unannounced = 0;
    }

    void onTakeover(Machine successor, boolean lossAccepted) {
        long missing = ~successor.disk;
        toServe &= ~(lossAccepted ? missing : missing & unannounced);
        toKeep &= ~(missing & unrecorded);
    }

    /** An asynchronous replica has lost its cache. I4 does not cover that. */
    void onCacheLost(Machine replica, long cached) {
        toKeep &= ~(cached & ~replica.peer().disk);
        toServe &= ~cached;
    }

    /** A restore itself destroys the writes that no other usable copy has. */
    void onRestored(Machine restored) {
        Machine peer = restored.peer();
        toKeep &= restored.disk | (peer.record.sync() == Sync.INCONSISTENT ? 0 : peer.disk);
    }

    /** Whether the standby has writes that would be lost if it were overwritten now. */
    boolean isAhead(Machine standby) {
        Machine owner = standby.peer();
        return (toKeep & standby.disk & ~(owner.disk | owner.splitBrainCopies | standby.splitBrainCopies)) != 0;
    }

    void check() {
        Machine a = pair.a;
        Machine b = pair.b;
        Property.WRITES_ARE_KEPT.require(
                (toKeep & ~(a.disk | b.disk | a.splitBrainCopies | b.splitBrainCopies)) == 0, pair);
        Property.ROT_DOES_NOT_SPREAD.require((a.disk & b.disk & Machine.ROT) == 0 || pair.bothRotted, pair);
        Property.WRITES_ARE_SERVED.require(!a.mounted || (toServe & ~a.disk) == 0, pair);
        Property.WRITES_ARE_SERVED.require(!b.mounted || (toServe & ~b.disk) == 0, pair);
    }
}
