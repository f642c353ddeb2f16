package sfo.ops.api;

import java.util.List;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/**
 * Manages one kind of resource on this host. All methods block, meet the call's deadline and are idempotent. They run
 * on a dispatcher for blocking work: concurrently for different resources, but never for the same one.
 */
public interface Adapter<R extends Resource> {
    Class<R> kind();

    /** The tools, privileges and kernel features that this adapter needs and the host lacks. */
    default List<Lack> lacks() {
        return List.of();
    }

    /**
     * Reads the resource's state without changing it. An unchanged resource must give an equal result, so the facts
     * contain no times, counters or process ids.
     */
    Facts inspect(R resource, Call call) throws HostException;

    /** Whether these facts from {@link #inspect} show the state that {@link #apply} establishes. */
    boolean holds(R resource, Facts facts);

    /**
     * Runs the calculations of {@link #apply} without touching the host, so that their code is loaded and compiled
     * before clients wait for it. Called while a failover is waiting to start. The DRBD engine also uses the call to
     * learn that a promotion is near. Does nothing by default.
     */
    default void warmUp(R resource) throws HostException {}

    /**
     * Does the part of {@link #apply} that needs neither the claim nor a volume, or brings that part up to date. Called
     * repeatedly on a standby. The result must answer nobody, must not show in {@link #inspect}, and must end with the agent.
     * {@link #apply} uses it only if it is still right. Does nothing by default.
     */
    default void prepare(R resource, Call call) throws HostException {}

    /** Removes what {@link #prepare} has left, and nothing that {@link #apply} has used. */
    default void discard(R resource, Call call) throws HostException {}

    /** Establishes the desired state from any prior state, including that of an interrupted apply. */
    void apply(R resource, Call call) throws HostException;

    /** Restores {@code before}, the result of {@link #inspect} before the first apply, from any current state. */
    void revert(R resource, Facts before, Call call) throws HostException;

    /**
     * Maintains an applied resource while the agent runs. Called repeatedly while the resource {@link #holds}, because
     * a previous agent process may have applied it. Does nothing by default.
     */
    default void keep(R resource, Call call) throws HostException {}
}
