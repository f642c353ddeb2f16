package sfo.ops.drill;

import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.ForwardingAdapter;
import sfo.ops.api.HostException;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/** Wraps the adapter that promotes a volume, and first stops any running drill of the volume's group. */
public record AfterDrills(Adapter<PrimaryVolume> inner, ReplicaDrills drills)
        implements ForwardingAdapter<PrimaryVolume> {
    @Override
    public void apply(PrimaryVolume resource, Call call) throws HostException {
        drills.preEmpt(resource.group(), call);
        inner.apply(resource, call);
    }

    @Override
    public void revert(PrimaryVolume resource, Facts before, Call call) throws HostException {
        inner.revert(resource, before, call);
        drills.onDemoted(resource.group());
    }
}
