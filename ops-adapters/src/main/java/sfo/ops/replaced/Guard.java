package sfo.ops.replaced;

import java.util.List;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/** Wraps an adapter, and delegates every method that a subclass does not override. */
abstract class Guard<R extends Resource> implements Adapter<R> {
    final Adapter<R> inner;

    Guard(Adapter<R> inner) {
        this.inner = inner;
    }

    @Override
    public Class<R> kind() {
        return inner.kind();
    }

    @Override
    public List<Lack> lacks() {
        return inner.lacks();
    }

    @Override
    public Facts inspect(R resource, Call call) throws HostException {
        return inner.inspect(resource, call);
    }

    @Override
    public boolean holds(R resource, Facts facts) {
        return inner.holds(resource, facts);
    }

    @Override
    public void warmUp(R resource) throws HostException {
        inner.warmUp(resource);
    }
}
