package sfo.ops.autoservice;

import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.AutoService;

/** Keeps auto-services away from a restore, and from snapshots that are in use. */
public interface VolumeGuard {
    VolumeGuard NONE = new VolumeGuard() {};

    @FunctionalInterface
    interface Work<T> {
        T run() throws HostException;
    }

    /** Waits until no snapshot command is running on the volume. Fails while a restore is unfinished. */
    default <T> T exclusively(String group, AutoService service, Call call, Work<T> work) throws HostException {
        return work.run();
    }

    default boolean isInUse(String group, String volume, String snapshot) throws HostException {
        return false;
    }
}
