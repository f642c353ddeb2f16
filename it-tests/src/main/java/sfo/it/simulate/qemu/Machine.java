package sfo.it.simulate.qemu;

import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import sfo.ops.volume.repair.RepairRules;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/** One appliance: its disk, its files and its processes. */
final class Machine {
    /** The bit of {@link #disk} that says that an old block, which no client writes, has rotted. */
    static final long ROT = 1L << 62;

    final Pair pair;
    final String name;

    // Survives a power cut
    long disk;
    long splitBrainCopies;
    MirrorRecord record;
    Instant lastAlive = Instant.EPOCH;
    Evidence unchanged = Evidence.YES;
    boolean shutDownEqual;
    boolean diskFails;
    boolean writeHasFailed;

    // Survives the agent
    boolean powered = true;
    String boot = "boot";
    Instant downAt = Instant.EPOCH;

    @Nullable
    Daemon daemon;

    boolean mounted;
    boolean voteHolds;
    /** The blocks that an asynchronous replica has received but not flushed. */
    private long cached;

    Engine engine;

    Machine(Pair pair, String name) {
        this.pair = pair;
        this.name = name;
        this.record = new MirrorRecord(
                1,
                "g1",
                pair.volume,
                Role.IDLE,
                Claim.NONE,
                Claim.NONE,
                Sync.NEW,
                Instant.EPOCH,
                "",
                "",
                Optional.empty(),
                Optional.empty(),
                boot);
        this.engine = new Engine(this);
    }

    Machine peer() {
        return name.equals("a") ? pair.b : pair.a;
    }

    String describe() {
        return record.role() + "/" + record.sync();
    }

    /** Makes these blocks equal to those of the primary's disk. */
    void receive(long blocks, long source) {
        if (pair.setup == Setup.ASYNCHRONOUS) {
            cached |= blocks & source & ~disk;
        }
        disk = (disk & ~blocks) | (source & blocks);
    }

    /** Does nothing while the mirror copies, because no check can precede rot. */
    void rot() {
        if (record.sync() != Sync.SYNCING && peer().record.sync() != Sync.SYNCING) {
            pair.bothRotted |= (peer().disk & ROT) != 0;
            disk |= ROT;
        }
    }

    /** Checks the old block on this primary. */
    void repair() {
        RepairRules.Action action = RepairRules.decide((disk & ROT) == 0, Evidence.of((peer().disk & ROT) == 0));
        if (action == RepairRules.Action.TAKE_REPLICA) {
            disk &= ~ROT;
        }
    }

    void flush() {
        cached = 0;
    }

    Daemon startDaemon() {
        if (daemon == null) {
            daemon = new Daemon(this);
        }
        return daemon;
    }

    /** A write that was waiting in the daemon is never acknowledged. */
    void killDaemon() {
        if (daemon != null) {
            daemon.breakConnection();
            daemon = null;
        }
        mounted = false;
    }

    void stopAgent() {
        engine.stop();
    }

    void startAgent() {
        if (powered && !engine.runs()) {
            engine = new Engine(this);
        }
    }

    void cutPower() {
        if (powered) {
            pair.ledger.onCacheLost(this, cached);
            disk &= ~cached;
            unchanged = Evidence.UNKNOWN;
            switchOff();
        }
    }

    void shutDown() {
        if (powered) {
            engine.shutDown();
            switchOff();
        }
    }

    private void switchOff() {
        killDaemon();
        stopAgent();
        flush();
        voteHolds = false;
        powered = false;
        downAt = pair.now();
    }

    void switchOn() {
        if (!powered) {
            powered = true;
            boot = pair.newName();
            startAgent();
        }
    }
}
