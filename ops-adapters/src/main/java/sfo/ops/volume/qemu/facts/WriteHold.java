package sfo.ops.volume.qemu.facts;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.protocol.model.Timings;

/**
 * Prevents the agent from ending QEMU's write hold early after the replica is lost. An automatic failover relies on the
 * hold's duration to stop this appliance without losing a write. Call with the volume locked.
 */
public final class WriteHold {
    private static final long NANOS = Timings.WRITE_HOLD.toNanos();

    private final Path marker;
    private OptionalLong lostAt = OptionalLong.empty();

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

    /** Also true if that cannot be determined. */
    public boolean isSet() {
        return !Files.notExists(marker);
    }

    /**
     * Whether writes must still wait.
     *
     * @param lost whether a running mirror has no connection
     * @param now the monotonic time in nanoseconds
     */
    public boolean lasts(boolean lost, long now) {
        if (!lost) {
            lostAt = OptionalLong.empty();
        } else if (lostAt.isEmpty() && isSet()) {
            lostAt = OptionalLong.of(now);
        }
        return lostAt.isPresent() && now - lostAt.getAsLong() < NANOS;
    }
}
