package sfo.ops.volume.qemu.commands;

import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Poll;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.MirrorJobs;
import sfo.ops.volume.qemu.facts.QemuDisk;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.Command;
import sfo.ops.volume.qemu.rules.Job;
import sfo.ops.volume.qemu.rules.ResyncRules;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Volume;

/**
 * Sends the replica only the data written since its session was interrupted, while clients keep writing. The file
 * system is frozen briefly for the last part. Correctness does not depend on the freeze: the dirty bitmap must confirm
 * that no write was missed. If it does not, the whole volume is copied.
 */
public final class Resync {
    private static final Logger LOG = LoggerFactory.getLogger(Resync.class);

    /**
     * A practically infinite time limit, because large disks take weeks to resync. A stalled link still ends the
     * resync.
     */
    private static final Duration LIMIT = Duration.ofDays(3650);

    /**
     * The maximum number of attempts at the final round. A pool cannot be frozen, so a write may arrive between that
     * round and the mirror's start.
     */
    private static final int LAST_ROUNDS = 10;

    private static final long ABANDON_MILLIS = 5_000;
    private static final Poll POLL = Poll.every(Duration.ofMillis(2));

    private final String name;
    private final CoreDaemon core;
    private final MirrorJobs jobs;
    private final FileSystemFreeze frozen;
    private final VolumeLock lock;
    private final QemuObserver observer;
    private final Ending ending;
    private final MirrorRecord begun;
    private final Differences differences;
    private final boolean compares;
    private final Thread thread;
    private volatile boolean stopped;
    private volatile boolean abandoned;
    private volatile ResyncProgress progress;

    /**
     * @param begun the record at the start of the resync
     * @param compares whether the differing ranges must first be found by a comparison, and added to
     *     {@link Bitmaps#DIFFERENT}
     */
    Resync(
            CoreDaemon core,
            MirrorJobs jobs,
            FileSystemFreeze frozen,
            VolumeLock lock,
            QemuDisk local,
            QemuObserver observer,
            Ending ending,
            MirrorRecord begun,
            Mirror.OtherSide replica,
            boolean compares) {
        this.name = begun.group() + "/" + begun.volume().name();
        this.core = core;
        this.jobs = jobs;
        this.frozen = frozen;
        this.lock = lock;
        this.observer = observer;
        this.ending = ending;
        this.begun = begun;
        this.differences = new Differences(core, local, begun, replica, () -> stopped);
        this.compares = compares;
        this.progress = compares ? ResyncProgress.comparing(0, begun.volume().bytes()) : ResyncProgress.copying(0, 0);
        this.thread = Thread.ofPlatform().daemon().name("resync " + name).unstarted(this::run);
    }

    void start() {
        thread.start();
    }

    boolean underWay() {
        return thread.isAlive();
    }

    ResyncProgress progress() {
        return progress;
    }

    void stop(Call call) throws HostException {
        stopped = true;
        while (thread.isAlive() && thread != Thread.currentThread()) {
            jobs.endJobs(call);
            call.check("stopping the resync of " + name);
            Poll.QUICKLY.pause();
        }
    }

    /**
     * Ends the resync thread, but leaves QEMU's job running for the next agent. The thread must stop using the daemon's
     * monitor, because the monitor accepts only one connection.
     */
    void abandon() {
        stopped = true;
        abandoned = true;
        try {
            thread.join(ABANDON_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        Call call = Call.within(LIMIT);
        try {
            boolean equal = copy(call);
            locked(() -> ending.execute(ResyncRules.finish(observer.facts(), equal, core.bitmaps(call)), call));
        } catch (HostException e) {
            fail(e);
        }
    }

    private boolean copy(Call call) throws HostException {
        if (compares && (!differences.mark(now -> progress = now, call) || ResyncRules.copiesEverything(begun))) {
            return false;
        }
        progress = ResyncProgress.copying(0, left(call));
        catchUp(call);
        for (int round = 0; round < 2 && !stopped; round++) {
            screenNeighbours(call);
            copyDirty(false, call);
        }
        if (stopped) {
            // The resync was stopped. Start no further job, because nothing would cancel it.
            return false;
        }
        return frozen.during(call, () -> {
            for (int round = 0; round < LAST_ROUNDS && !stopped; round++) {
                jobs.endJobs(call);
                copyDirty(false, call);
                jobs.startMirror(false, begun.volume().mode(), call);
                POLL.until(call, "starting the mirror of " + name, () -> jobs.mirror(call) != Job.COPYING || stopped);
                if (jobs.mirror(call) != Job.READY) {
                    throw new HostException("the mirror failed immediately after starting");
                }
                if (left(call) == 0) {
                    return true;
                }
            }
            return false;
        });
    }

    /**
     * Runs one round of copying. Each round adds to the progress of the earlier ones, so that the copied amount never
     * falls.
     */
    private void copyDirty(boolean limited, Call call) throws HostException {
        ResyncProgress before = progress;
        long done = before.doneBytes();
        core.beginRound(Bitmaps.DIFFERENT, call);
        jobs.copyRound(
                limited,
                round -> progress = ResyncProgress.copying(
                        done + round.doneBytes(), Math.max(before.totalBytes(), done + round.totalBytes())),
                () -> abandoned,
                call);
        core.drop(CoreDaemon.ROUND, call);
    }

    /**
     * A bitmap is coarser than the writes, so the blocks beside them are copied too. Only btrfs can check those quickly. A
     * comparison has checked them already.
     */
    private void screenNeighbours(Call call) throws HostException {
        if (!compares && begun.volume().fileSystem() == Volume.FileSystem.BTRFS && left(call) > 0) {
            differences.screenMarked(call);
        }
    }

    /**
     * Copies in rate-limited rounds, each covering the writes made during the previous one. Stops when little is left,
     * or when clients write faster than the limit.
     */
    private void catchUp(Call call) throws HostException {
        long before = Long.MAX_VALUE;
        long left = left(call);
        while (jobs.holdsBack(left) && left < before && !stopped) {
            screenNeighbours(call);
            copyDirty(true, call);
            before = left;
            left = left(call);
        }
    }

    /** The bytes left to copy; never 0 if the bitmap is missing. */
    private long left(Call call) throws HostException {
        return core.bitmaps(call).dirtyBytes().getOrDefault(Bitmaps.DIFFERENT, 1L);
    }

    private void fail(HostException why) {
        LOG.warn("Resync of {} failed: {}", name, why.getMessage());
        Call call = Call.within(Duration.ofSeconds(10));
        try {
            locked(() -> {
                observer.detail(String.valueOf(why.getMessage()));
                ending.execute(ResyncRules.fail(observer.facts()), call);
            });
        } catch (HostException e) {
            LOG.warn("Cannot clean up after the failed resync of {}: {}", name, e.getMessage());
        }
    }

    /** Runs the decision that ends the resync. */
    interface Ending {
        void execute(Decision<Command> decision, Call call) throws HostException;
    }

    /**
     * Runs the work with the volume locked, unless the resync is stopped first. In that case, the thread that stops the
     * resync holds the lock and does the cleanup.
     */
    private void locked(VolumeLock.Action work) throws HostException {
        try {
            while (!stopped) {
                if (lock.tryRun(20, work)) {
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
