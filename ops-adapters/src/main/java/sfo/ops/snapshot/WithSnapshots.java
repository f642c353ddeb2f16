package sfo.ops.snapshot;

import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.ForwardingAdapter;
import sfo.ops.api.HostException;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/** Continues a volume's restore once it is mounted, and releases its snapshots before it is unmounted. */
record WithSnapshots<R extends Resource>(Adapter<R> inner, HostSnapshots snapshots) implements ForwardingAdapter<R> {
    private static String volume(Resource resource) {
        return ((Resource.OfVolume) resource).volume().name();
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
