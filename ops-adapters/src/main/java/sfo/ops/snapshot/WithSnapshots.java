package sfo.ops.snapshot;

import java.util.List;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/** Continues a volume's restore once it is mounted, and releases its snapshots before it is unmounted. */
record WithSnapshots<R extends Resource>(Adapter<R> inner, HostSnapshots snapshots) implements Adapter<R> {
    private static String volume(Resource resource) {
        return (resource instanceof Resource.MountedVolume mounted
                        ? mounted.volume()
                        : ((Resource.ImportedPool) resource).volume())
                .name();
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
    public void apply(R resource, Call call) throws HostException {
        inner.apply(resource, call);
        onServed(resource);
    }

    @Override
    public void keep(R resource, Call call) throws HostException {
        inner.keep(resource, call);
        onServed(resource);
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
    public void revert(R resource, Facts before, Call call) throws HostException {
        snapshots.release(resource.group(), volume(resource), call, () -> {
            inner.revert(resource, before, call);
            return resource;
        });
    }

    private void onServed(R resource) {
        snapshots.onServed(
                resource.group(),
                volume(resource),
                resource instanceof Resource.MountedVolume mounted
                        ? mounted.claim()
                        : ((Resource.ImportedPool) resource).claim());
    }
}
