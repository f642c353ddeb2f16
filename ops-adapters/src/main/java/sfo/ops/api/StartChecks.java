package sfo.ops.api;

import java.util.List;
import sfo.protocol.model.Reason;
import sfo.protocol.plan.Resource;

/** Finds what would keep resources from starting, without disturbing those that run. */
public interface StartChecks {
    /** For a host that has nothing to check. */
    StartChecks NONE = new StartChecks() {};

    /** The obstacles on this host alone, such as a damaged installation. */
    default List<Reason> onHost(List<Resource> resources, Call call) throws HostException {
        return List.of();
    }

    /** The obstacles that resources which run here would meet on any host once they are stopped. */
    default List<Reason> afterStop(List<Resource> running, Call call) throws HostException {
        return List.of();
    }
}
