package sfo.ops.volume.qemu.rules;

import java.time.Instant;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/**
 * What every rule knows about this appliance's copy of a volume.
 *
 * @param boot the ID of the current boot
 * @param lastAlive when the link was last seen alive. The copies may differ from then on
 * @param daemonRuns whether the core daemon is running
 * @param connected whether the last probe found a connection to the peer
 */
public record CopyFacts(
        MirrorRecord record, Instant now, String boot, Instant lastAlive, boolean daemonRuns, boolean connected) {
    Decision<Command> keep() {
        return StoredRecord.unchanged(record);
    }

    Decision<Command> store(MirrorRecord next) {
        return keep().store(next);
    }

    Decision<Command> refuse(String why) {
        return keep().refuse(why);
    }

    public boolean isOfThisBoot() {
        return record.boot().equals(boot);
    }

    /** Whether the record says that a primary acknowledges no write without its replica. */
    public boolean mirrors() {
        return record.sync() == Sync.REPLICATING || record.sync() == Sync.BLOCKED;
    }

    public boolean isRunningPrimary() {
        return record.role() == Role.PRIMARY && daemonRuns;
    }

    /** Whether the volume has the link-loss policy BLOCK. */
    boolean blocks() {
        return record.volume().onLinkLoss() == Volume.LinkLoss.BLOCK;
    }

    /** Whether the disk has every write that it acknowledged. A reboot loses an asynchronous replica's cached writes. */
    boolean isCertain() {
        return record.volume().mode() == Volume.Mode.SYNCHRONOUS || isOfThisBoot();
    }

    /** The record in another state. It is unchanged if it already has that state. */
    MirrorRecord in(Sync sync, Instant since) {
        return sync == record.sync() ? record : record.was(record.role(), sync, since, boot);
    }

    /**
     * The record of a primary whose daemons have exited. It can have writes that its replica lacks only if it was
     * standalone or resyncing.
     */
    public MirrorRecord ended() {
        boolean alone = record.sync() == Sync.SOLO || record.sync() == Sync.SYNCING;
        return alone
                ? record.was(Role.IDLE, Sync.SOLO, record.since(), record.boot())
                : record.was(Role.IDLE, Sync.LOST, lastAlive, record.boot());
    }

    String volume() {
        return "volume " + record.volume().name();
    }
}
