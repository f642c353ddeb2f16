package sfo.ops.offsite;

import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Volume;

/** Read-only, point-in-time views of served volumes whose snapshots are not directories. Each service has at most one. */
public interface SyncViews {
    SyncViews NONE = new SyncViews() {};

    /** Returns the view's root; empty if the volume cannot have snapshots. Call {@link #close} even after a failure. */
    default Optional<Path> open(String group, Volume volume, AutoService service, Call call) throws HostException {
        return Optional.empty();
    }

    /** Throws if the view became invalid while it was open. */
    default void requireIntact(String group, AutoService service) throws HostException {}

    /** Removes the view, or what a killed agent left of it. */
    default void close(String group, AutoService service, Call call) throws HostException {}
}
