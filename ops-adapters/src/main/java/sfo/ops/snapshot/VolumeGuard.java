package sfo.ops.snapshot;

import java.io.IOException;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.snapshot.files.Tree;
import sfo.protocol.model.AutoService;

/** Prevents jobs from running during a restore, and from deleting snapshots that are in use. */
public interface VolumeGuard {
    @FunctionalInterface
    interface Work<T> {
        T run() throws HostException;
    }

    /** Waits until no snapshot command is running on the volume. Fails while a restore is unfinished. */
    <T> T exclusively(String group, AutoService service, Call call, Work<T> work) throws HostException;

    @FunctionalInterface
    interface InView<T> {
        T on(Tree live) throws IOException, HostException;
    }

    /**
     * Within {@link #exclusively}, works on a view of the volume in which no symbolic link is followed. What a crash or
     * an error leaves in the volume's holding area is put back.
     */
    <T> T confined(String group, String volume, Call call, InView<T> work) throws IOException, HostException;

    @FunctionalInterface
    interface Sync<T> {
        /**
         * @param unlock releases the volume's lock. Call it on the same thread, once the sync reads only from its
         *     snapshot
         */
        T run(Runnable unlock) throws HostException;
    }

    /** Like {@link #exclusively}, but the sync can unlock the volume early. Its snapshot is protected until it ends. */
    <T> T syncing(String group, AutoService service, Call call, Sync<T> sync) throws HostException;

    /** Waits for the end of the sync that is reading the volume, if any. */
    void awaitSync(String group, String volume, Call call) throws HostException;

    boolean isInUse(String group, String volume, String snapshot) throws HostException;
}
