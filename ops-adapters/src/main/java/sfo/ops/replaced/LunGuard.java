package sfo.ops.replaced;

import java.util.function.Function;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.ForwardingAdapter;
import sfo.ops.api.HostException;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.IscsiServer;

/** Routes the changes of an iSCSI server, tgt or LIO, through its group's {@link ServedLuns}. */
record LunGuard(Adapter<IscsiServer> inner, Function<String, ServedLuns> groups)
        implements ForwardingAdapter<IscsiServer> {

    @Override
    public void apply(IscsiServer resource, Call call) throws HostException {
        groups.apply(resource.group()).apply(inner, resource, call);
    }

    @Override
    public void keep(IscsiServer resource, Call call) throws HostException {
        inner.keep(resource, call);
        groups.apply(resource.group()).keep(inner, resource);
    }

    @Override
    public void revert(IscsiServer resource, Facts before, Call call) throws HostException {
        groups.apply(resource.group()).revert(inner, resource, before, call);
    }
}
