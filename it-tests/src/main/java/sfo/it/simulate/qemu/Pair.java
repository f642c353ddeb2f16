package sfo.it.simulate.qemu;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.qemu.rules.Command;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/** Two appliances, their storage network, a client and the clock. */
final class Pair {
    /** Changes what a rule has decided, to show that the model notices a faulty rule. */
    interface Mutation {
        Mutation NONE = (before, decision) -> decision;

        Decision<Command> apply(MirrorRecord before, Decision<Command> decision);
    }

    final Setup setup;
    final Volume volume;
    final Mutation mutation;
    final Machine a;
    final Machine b;
    final Ledger ledger = new Ledger(this);
    boolean linkWorks = true;
    boolean bothRotted;

    private Instant now = Instant.EPOCH;
    private int names;
    private long nextBlock = 1;

    Pair(Setup setup, Mutation mutation) {
        this.setup = setup;
        this.volume = setup.volume();
        this.mutation = mutation;
        this.a = new Machine(this, "a");
        this.b = new Machine(this, "b");
    }

    List<Machine> machines() {
        return List.of(a, b);
    }

    boolean haveSameWrites() {
        return ((a.disk ^ b.disk) & ~Machine.ROT) == 0;
    }

    Instant now() {
        return now;
    }

    /** Separates two events in time, without letting any timeout pass. */
    void moment() {
        now = now.plus(Duration.ofMillis(1));
    }

    /** Lets enough time pass for a broken connection to be noticed. */
    void elapse() {
        now = now.plus(Timings.PRIMARY_TIMEOUT);
        for (Machine machine : machines()) {
            if (machine.daemon != null) {
                machine.daemon.work();
            }
        }
    }

    String newName() {
        return "n" + ++names;
    }

    /** The client writes one block, unless its last write is still waiting. */
    void write() {
        moment();
        for (Machine machine : machines()) {
            Daemon daemon = machine.daemon;
            if (machine.mounted && daemon != null && !daemon.isWriteWaiting()) {
                if (nextBlock == Machine.ROT) {
                    throw new IllegalStateException("the model has no unwritten block left");
                }
                machine.writeHasFailed |= machine.diskFails;
                if (!machine.diskFails) {
                    daemon.write(nextBlock);
                    nextBlock <<= 1;
                }
            }
        }
    }

    void cutLink() {
        linkWorks = false;
        if (a.daemon != null) {
            a.daemon.breakConnection();
        }
    }
}
