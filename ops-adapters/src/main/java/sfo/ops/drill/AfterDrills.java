package sfo.ops.drill;

import java.util.List;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/** Wraps the adapter that promotes a volume, and first stops any running drill of the volume's group. */
public record AfterDrills(Adapter<PrimaryVolume> primary, ReplicaDrills drills) implements Adapter<PrimaryVolume> {
    @Override
    public Class<PrimaryVolume> kind() {
        return primary.kind();
    }

    @Override
    public List<Lack> lacks() {
        return primary.lacks();
    }

    @Override
    public Facts inspect(PrimaryVolume resource, Call call) throws HostException {
        return primary.inspect(resource, call);
    }

    @Override
    public boolean holds(PrimaryVolume resource, Facts facts) {
        return primary.holds(resource, facts);
    }

    @Override
    public void apply(PrimaryVolume resource, Call call) throws HostException {
        drills.preEmpt(resource.group(), call);
        primary.apply(resource, call);
    }

    @Override
    public void revert(PrimaryVolume resource, Facts before, Call call) throws HostException {
        primary.revert(resource, before, call);
    }
}
