package sfo.ops.volume.qemu.facts;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.Condition;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/**
 * Keeps a primary from acknowledging writes without its replica until the agent releases them (ADR 0011). QEMU enforces
 * that: a held link waits for a reconnect without limit. Call with the volume locked.
 */
public final class VoteHold {
    private static final Duration VOTE_TIMEOUT = Duration.ofSeconds(10);

    /** A marker file that exists while new links must hold writes. It survives a reboot. */
    private final Path setting;

    /**
     * A marker file that is created when a link starts with a write hold. It stays until the hold is released, even if
     * the link breaks.
     */
    private final Path promise;

    private final Condition released;
    private final Runnable changed;
    private boolean lost;
    private int waiters;
    private volatile boolean cut;

    /** @param changed tells the agent to read the volume's state */
    public VoteHold(Path setting, Path promise, Condition released, Runnable changed) {
        this.setting = setting;
        this.promise = promise;
        this.released = released;
        this.changed = changed;
    }

    public void set(boolean holds) throws HostException {
        Io.TERSE.run("cannot change " + setting, () -> {
            if (holds && !Files.exists(setting)) {
                Durable.write(setting, new byte[0]);
            } else if (!holds && Files.exists(setting)) {
                Durable.delete(setting);
            }
        });
    }

    /** Whether the link holds writes. Also true if that cannot be determined. */
    public boolean isHeld() {
        return !Files.notExists(promise);
    }

    /** Returns whether the new link holds writes. */
    public boolean onNewLink() throws HostException {
        onLinkEnded();
        if (Files.notExists(setting)) {
            release();
            return false;
        }
        Io.TERSE.run("cannot write " + promise, () -> Files.write(promise, new byte[0]));
        return true;
    }

    /**
     * Records that the agent has blocked the link, so that the link counts as lost without waiting for a timeout. May
     * be called without the lock.
     */
    public void onCut() {
        cut = true;
    }

    public void onLinkEnded() {
        cut = false;
        onLink(false);
    }

    public boolean needsLook() {
        return cut || lost;
    }

    public void onLink(boolean down) {
        boolean before = lost;
        lost = down || cut;
        if (lost != before) {
            changed.run();
        }
    }

    /** Whether the link is down, so that any write has to wait. */
    public boolean isLost() {
        return lost;
    }

    public void release() throws HostException {
        Io.TERSE.run("cannot remove " + promise, () -> Files.deleteIfExists(promise));
        onLinkEnded();
        released.signalAll();
    }

    /**
     * Waits until the writes are released. Call before deliberately letting the primary continue without its replica.
     * Unlocks the volume while it waits.
     */
    public void awaitRelease() throws HostException {
        if (!isHeld()) {
            return;
        }
        waiters++;
        changed.run();
        try {
            long left = VOTE_TIMEOUT.toNanos();
            while (isHeld()) {
                if (left <= 0) {
                    throw new HostException("no majority of the voters recorded within " + VOTE_TIMEOUT.toSeconds()
                            + " s that the replica is outdated; to check them, run: sfo members");
                }
                left = released.awaitNanos(left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("the agent is stopping", e);
        } finally {
            waiters--;
            changed.run();
        }
    }

    /** @param recorded the mirror record's state, which a failed daemon does not change */
    public Hold state(Role role, Sync recorded) {
        boolean wanted = Files.exists(setting);
        boolean held = role == Role.PRIMARY && isHeld();
        if (held && (lost || waiters > 0)) {
            return Hold.WAITING;
        }
        if (!wanted) {
            return held ? Hold.STALE : Hold.OFF;
        }
        boolean synchronous = recorded == Sync.REPLICATING || recorded == Sync.BLOCKED;
        return role != Role.PRIMARY || (held && synchronous) ? Hold.ON : Hold.STALE;
    }
}
