package sfo.ops.volume.qemu.facts;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.protocol.model.Timings;

/**
 * QEMU holds writes for {@link Timings#WRITE_HOLD} after it loses a link. This keeps the agent from ending that hold early,
 * because an automatic failover relies on it to stop this appliance without losing a write. Times are monotonic nanoseconds.
 */
public final class WriteHold {
    private static final long NANOS = Timings.WRITE_HOLD.toNanos();

    private final Path marker;
    private OptionalLong lostAt = OptionalLong.empty();
    private OptionalLong seenAt = OptionalLong.empty();
    private OptionalLong stoppedAt = OptionalLong.empty();

    public WriteHold(Path marker) {
        this.marker = marker;
    }

    public void set(boolean hold) throws HostException {
        Io.TERSE.run("cannot change " + marker, () -> {
            if (hold) {
                Files.createDirectories(marker.resolveSibling(""));
                Files.writeString(marker, "");
            } else {
                Files.deleteIfExists(marker);
            }
        });
    }

    /**
     * Whether writes must still wait. They also do if the setting cannot be read. Call with the volume locked.
     *
     * @param lost whether a running mirror has no connection
     */
    public boolean lasts(boolean lost, long now) {
        if (!lost) {
            lostAt = OptionalLong.empty();
        } else if (lostAt.isEmpty() && !Files.notExists(marker)) {
            lostAt = OptionalLong.of(now);
        }
        return lostAt.isPresent() && now - lostAt.getAsLong() < NANOS;
    }

    public synchronized void onLinkSeen(long now) {
        if (stoppedAt.isEmpty()) {
            seenAt = OptionalLong.of(now);
        }
    }

    /** Records the time at which the volume stopped acknowledging writes. */
    public synchronized void onStopped(long now) {
        if (stoppedAt.isEmpty()) {
            stoppedAt = OptionalLong.of(now);
        }
    }

    public synchronized void onRestart() {
        seenAt = OptionalLong.empty();
        stoppedAt = OptionalLong.empty();
    }

    /**
     * Whether the replica has every write that a primary acknowledged before its daemon failed. It does if the primary stopped
     * within the hold's duration after the link was last seen alive.
     */
    public synchronized boolean vouches(long now) {
        return seenAt.isPresent() && stoppedAt.orElse(now) - seenAt.getAsLong() < NANOS;
    }
}
