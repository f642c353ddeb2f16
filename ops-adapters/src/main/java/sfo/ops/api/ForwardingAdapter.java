package sfo.ops.api;

import java.util.List;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/** Wraps another adapter, and passes on each call that it does not override. */
public interface ForwardingAdapter<R extends Resource> extends Adapter<R> {
    Adapter<R> inner();

    @Override
    default Class<R> kind() {
        return inner().kind();
    }

    @Override
    default List<Lack> lacks() {
        return inner().lacks();
    }

    @Override
    default Facts inspect(R resource, Call call) throws HostException {
        return inner().inspect(resource, call);
    }

    @Override
    default boolean holds(R resource, Facts facts) {
        return inner().holds(resource, facts);
    }

    @Override
    default void warmUp(R resource) throws HostException {
        inner().warmUp(resource);
    }

    @Override
    default void prepare(R resource, Call call) throws HostException {
        inner().prepare(resource, call);
    }

    @Override
    default void discard(R resource, Call call) throws HostException {
        inner().discard(resource, call);
    }

    @Override
    default void keep(R resource, Call call) throws HostException {
        inner().keep(resource, call);
    }
}
