package sfo.ops.replaced;

import java.util.function.BiFunction;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.ForwardingAdapter;
import sfo.ops.api.HostException;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.ImportedPool;
import sfo.protocol.plan.Resource.MountedVolume;

/**
 * Protects a volume's {@link StateDirectory} for as long as the volume is mounted or its pool is imported.
 *
 * @param directories returns the state directory for a group and volume
 */
record MountGuard<R extends Resource>(Adapter<R> inner, BiFunction<String, String, StateDirectory> directories)
        implements ForwardingAdapter<R> {

    private StateDirectory directory(R resource) {
        return directories.apply(
                resource.group(), ((Resource.OfVolume) resource).volume().name());
    }

    private StateDirectory.Served served(R resource) {
        return resource instanceof MountedVolume mounted
                ? new StateDirectory.Served(mounted.claim(), true)
                : new StateDirectory.Served(((ImportedPool) resource).claim(), false);
    }

    /**
     * Repairs the state directory before inspecting. Otherwise an old claim file from a restore would make the served
     * volume look lost.
     */
    @Override
    public Facts inspect(R resource, Call call) throws HostException {
        directory(resource).repair(served(resource), call);
        return inner.inspect(resource, call);
    }

    @Override
    public void apply(R resource, Call call) throws HostException {
        directory(resource).stop(served(resource), call);
        inner.apply(resource, call);
        directory(resource).start(served(resource));
    }

    @Override
    public void keep(R resource, Call call) throws HostException {
        inner.keep(resource, call);
        directory(resource).start(served(resource));
    }

    @Override
    public void revert(R resource, Facts before, Call call) throws HostException {
        directory(resource).stop(served(resource), call);
        inner.revert(resource, before, call);
    }
}
