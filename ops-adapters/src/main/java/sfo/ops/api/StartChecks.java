package sfo.ops.api;

import java.util.List;
import sfo.protocol.model.Reason;
import sfo.protocol.plan.Resource;

/** Finds what would keep resources from starting, without disturbing those that run. */
public interface StartChecks {
    /** The implementation for a host that has nothing to check. */
    StartChecks NONE = new StartChecks() {};

    /** Finds the problems that are specific to this host, such as a damaged installation. */
    default List<Reason> onHost(List<Resource> resources, Call call) throws HostException {
        return List.of();
    }

    /** Finds the problems that would prevent these running resources from restarting on any host. */
    default List<Reason> afterStop(List<Resource> running, Call call) throws HostException {
        return List.of();
    }
}
