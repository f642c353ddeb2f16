package sfo.it.simulate.qemu;

import org.jspecify.annotations.Nullable;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.ResyncRules;

/** The model of the agent's resync thread. Clients can write between its rounds, as they can on a ZFS pool. */
final class Resync {
    enum Result {
        RUNNING,
        COMPLETE,
        /** Everything must be copied. */
        INCOMPLETE,
        FAILED
    }

    private final Machine machine;
    private final Daemon daemon;
    private final boolean compares;
    private int round;

    Resync(Machine machine, Daemon daemon, boolean compares) {
        this.machine = machine;
        this.daemon = daemon;
        this.compares = compares;
    }

    boolean uses(@Nullable Daemon running) {
        return daemon.equals(running);
    }

    /** Round 1 copies. Round 2 starts the mirror. If a write came in between, round 3 does both without a gap. */
    Result round() {
        round++;
        if (round != 2) {
            if (compares && round == 1) {
                machine.repair();
                if (ResyncRules.copiesEverything(machine.record)) {
                    return Result.INCOMPLETE;
                }
            }
            daemon.cancelJob();
            long different = daemon.dropBitmap(Bitmaps.DIFFERENT);
            daemon.addBitmap(Bitmaps.DIFFERENT, 0);
            if (!daemon.send(compares && round == 1 ? different | (machine.disk ^ machine.peer().disk) : different)) {
                return Result.FAILED;
            }
        }
        if (round == 1) {
            return Result.RUNNING;
        }
        daemon.startJob(false);
        return daemon.bitmap(Bitmaps.DIFFERENT) == 0 ? Result.COMPLETE : Result.RUNNING;
    }
}
