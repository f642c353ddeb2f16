package sfo.ops.offsite.restore;

import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.ForwardingAdapter;
import sfo.ops.api.HostException;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/** Ends a site restore before one of its group's volumes is unmounted. */
public record EndingRestores<R extends Resource>(Adapter<R> inner, RunningRestores restores)
        implements ForwardingAdapter<R> {
    @Override
    public void apply(R resource, Call call) throws HostException {
        inner.apply(resource, call);
    }

    @Override
    public void keep(R resource, Call call) throws HostException {
        inner.keep(resource, call);
        restores.endOrphans(resource.group(), call);
    }

    @Override
    public void revert(R resource, Facts before, Call call) throws HostException {
        restores.without(resource.group(), call, same -> inner.revert(resource, before, same));
    }
}
