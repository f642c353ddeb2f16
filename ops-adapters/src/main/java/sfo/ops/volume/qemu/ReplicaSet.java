package sfo.ops.volume.qemu;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Poll;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.qemu.facts.QemuObserver;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/**
 * Keeps replicas that were lost together unchanged, so that they stay crash-consistent with each other.
 *
 * @param others the group's other volumes
 */
record ReplicaSet(
        VolumeLock lock,
        RecordFile file,
        QemuObserver observer,
        QemuInspection inspection,
        Supplier<Stream<ReplicaSet>> others,
        AtomicReference<@Nullable Waiting> waiting) {
    /**
     * Replicas that lost their links within this interval of each other form a set. Before a replica in a set is
     * resynced, it waits at most this long for the primaries of the other replicas to return.
     */
    private static final Duration SET_WINDOW = Duration.ofMinutes(1);

    /** A primary that has returned responds within this time. */
    private static final Duration RESPONSE_WAIT = Duration.ofSeconds(3);

    private static final Poll POLL = Poll.every(Duration.ofMillis(20));

    /** When a replica's resync was first and last postponed. */
    record Waiting(long since, long last) {}

    /**
     * Called before a resync, without the lock. Waits until all the set's primaries have returned, for at most a minute. Only one
     * volume is locked at a time, because two volumes that query each other could otherwise deadlock.
     */
    void awaitOthers(Call call) throws HostException {
        Optional<Instant> end = lock.get(this::wholeUntil);
        Waiting before = waiting.getAndSet(null);
        long now = System.nanoTime();
        long since = before == null || now - before.last() > SET_WINDOW.toNanos() ? now : before.since();
        if (end.isEmpty() || now - since > SET_WINDOW.toNanos()) {
            return;
        }
        Instant asked = RecordStamps.now();
        for (ReplicaSet other : others.get().toList()) {
            while (!other.lock.get(() -> other.isBack(end.get(), asked, call))) {
                if (System.nanoTime() - now > RESPONSE_WAIT.toNanos()) {
                    waiting.set(new Waiting(since, System.nanoTime()));
                    throw new HostException(
                            "volume " + file.volume + " is waiting up to " + SET_WINDOW.toSeconds() + " s for volume "
                                    + other.file.volume
                                    + ", whose primary has not reconnected; a group's replicas must stay crash-consistent with each other");
                }
                POLL.pause();
            }
        }
    }

    /**
     * Whether the resync can stop waiting for this volume: its primary has returned, or it is not in the same set of
     * lost replicas.
     *
     * @param end when the replica that is to be resynced lost its link
     */
    private boolean isBack(Instant end, Instant asked, Call call) throws HostException {
        inspection.examine(call);
        boolean together = wholeUntil()
                .filter(its -> Duration.between(its, end).abs().compareTo(SET_WINDOW) < 0)
                .isPresent();
        return !together || (observer.connected() && file.lastAlive(file.need()).isAfter(asked));
    }

    /** The time up to which the replica has its primary's writes; empty if it is incomplete. */
    private Optional<Instant> wholeUntil() throws HostException {
        return file.record()
                .filter(now -> now.role() == Role.SECONDARY)
                .filter(now -> now.sync() == Sync.REPLICATING || now.sync() == Sync.LOST)
                .map(now -> now.sync() == Sync.LOST ? now.since() : Instant.now());
    }
}
