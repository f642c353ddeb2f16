package sfo.ops.snapshot;

import java.io.IOException;
import java.nio.file.Path;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.AutoService;

/** Prevents auto-services from running during a restore, and from deleting snapshots that are in use. */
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

    @FunctionalInterface
    interface InView<T> {
        T run(Path view) throws IOException, HostException;
    }

    /**
     * Within {@link #exclusively}, works on a view of the volume in which no symbolic link is followed. What a crash or
     * an error leaves in the volume's holding area is put back.
     */
    default <T> T confined(String group, String volume, Path root, Call call, InView<T> work)
            throws IOException, HostException {
        return work.run(root);
    }

    @FunctionalInterface
    interface Sync<T> {
        /**
         * @param unlock releases the volume's lock. Call it on the same thread, once the sync reads only from its
         *     snapshot
         */
        T run(Runnable unlock) throws HostException;
    }

    /** Like {@link #exclusively}, but the sync can unlock the volume early. Its snapshot is protected until it ends. */
    default <T> T syncing(String group, AutoService service, Call call, Sync<T> sync) throws HostException {
        return sync.run(() -> {});
    }

    /** Waits for the end of the sync that is reading the volume, if any. */
    default void awaitSync(String group, String volume, Call call) throws HostException {}

    default boolean isInUse(String group, String volume, String snapshot) throws HostException {
        return false;
    }
}
