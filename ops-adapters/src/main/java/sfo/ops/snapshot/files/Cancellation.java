package sfo.ops.snapshot.files;

import sfo.ops.api.HostException;

/** Cancels a long-running job when its volume is released. */
@FunctionalInterface
public interface Cancellation {
    /** @throws HostException if the work must end */
    void check() throws HostException;
}
