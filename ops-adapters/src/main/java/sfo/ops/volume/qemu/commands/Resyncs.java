package sfo.ops.volume.qemu.commands;

import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

/** The last resync that one volume has started. */
public final class Resyncs {
    private volatile Optional<Resync> last = Optional.empty();

    void start(Resync next) {
        last = Optional.of(next);
        next.start();
    }

    /** The replica stays inconsistent. */
    void stop(Call call) throws HostException {
        if (last.isPresent()) {
            last.get().stop(call);
            last = Optional.empty();
        }
    }

    Optional<Resync> underWay() {
        return last.filter(Resync::underWay);
    }
}
