package sfo.ops.snapshot;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.TakenAway;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.snapshot.files.Cancellation;
import sfo.protocol.model.ReasonCode;

/** Lets one job at a time work on a volume's snapshots, and ends that job when the volume is released. */
final class VolumeLock implements Cancellation {
    private static final Duration LONGEST_JOB = Duration.ofDays(7);
    /** How long to wait for a cancelled job. A job on a hung disk never ends, and must not block a move. */
    private static final Duration LONGEST_CANCEL = Duration.ofSeconds(5);

    interface Job<T> {
        T run(Call call) throws IOException, HostException;
    }

    private final ReentrantLock lock = new ReentrantLock(true);
    private final Exec exec;
    private final String tag;
    private volatile String holder = "";
    private volatile boolean closed;
    private volatile boolean cancelled;

    VolumeLock(Exec exec, String tag) {
        this.exec = exec;
        this.tag = tag;
    }

    <T> T run(String what, Duration wait, Job<T> job) throws HostException {
        try {
            if (!lock.tryLock(wait.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new VolumeSnapshots.Refused(ReasonCode.VOLUME_BUSY.blocks(
                        "the volume is busy with " + holder, "try again when that has ended"));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("the agent is stopping", e);
        }
        try {
            holder = what;
            cancelled = false;
            check();
            return job.run(Call.of(tag, LONGEST_JOB).whileProgressing());
        } catch (IOException e) {
            throw new HostException(what + " failed: " + e, e);
        } finally {
            unlock();
        }
    }

    /** Lets other jobs run before the calling job has ended. */
    void unlock() {
        if (lock.isHeldByCurrentThread()) {
            lock.unlock();
        }
    }

    @Override
    public void check() throws TakenAway {
        if (isCancelled()) {
            throw new TakenAway("this appliance is releasing the volume");
        }
    }

    /** Ends the running job, and refuses others until {@link #open}. */
    void close(Call call) throws HostException {
        closed = true;
        cancelled = true;
        Call patience = call.atMost(LONGEST_CANCEL);
        while (lock.isLocked() && !patience.left().isZero()) {
            exec.endOrphans(tag, patience);
            Poll.every(Duration.ofMillis(10)).pause();
        }
    }

    void open() {
        closed = false;
    }

    boolean isCancelled() {
        return closed || cancelled;
    }
}
