package sfo.ops.offsite;

import java.util.List;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/** Ends a site restore before one of its group's volumes is unmounted. */
public record EndingRestores<R extends Resource>(Adapter<R> mount, RunningRestores restores) implements Adapter<R> {
    @Override
    public Class<R> kind() {
        return mount.kind();
    }

    @Override
    public List<Lack> lacks() {
        return mount.lacks();
    }

    @Override
    public Facts inspect(R resource, Call call) throws HostException {
        return mount.inspect(resource, call);
    }

    @Override
    public boolean holds(R resource, Facts facts) {
        return mount.holds(resource, facts);
    }

    @Override
    public void apply(R resource, Call call) throws HostException {
        mount.apply(resource, call);
    }

    @Override
    public void keep(R resource, Call call) throws HostException {
        mount.keep(resource, call);
        restores.endOrphans(resource.group(), call);
    }

    @Override
    public void revert(R resource, Facts before, Call call) throws HostException {
        restores.without(resource.group(), call, same -> mount.revert(resource, before, same));
    }
}
