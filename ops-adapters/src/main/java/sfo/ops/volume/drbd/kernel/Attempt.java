package sfo.ops.volume.drbd.kernel;

import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.exec.Suspension;
import sfo.ops.volume.engine.VolumeLock;

/** Runs work whose failure must not end the operation. The failure is logged as "Cannot WHAT: CAUSE". */
public final class Attempt {
    private static final Logger LOG = LoggerFactory.getLogger(Attempt.class);

    private Attempt() {}

    /** Empty after a failure. */
    public static <T> Optional<T> get(String what, Suspension.Work<T> work) {
        try {
            return Optional.of(work.run());
        } catch (HostException e) {
            LOG.warn("Cannot {}: {}", what, e.getMessage());
            return Optional.empty();
        }
    }

    /** Returns whether the action succeeded. */
    public static boolean run(String what, VolumeLock.Action action) {
        return get(what, () -> {
                    action.run();
                    return what;
                })
                .isPresent();
    }
}
