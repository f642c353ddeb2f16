package sfo.ops.embedded;

import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.ImportedPool;
import sfo.protocol.plan.Resource.MountedVolume;

/** Simulates a ZFS pool as an ordinary file system. */
record Pools(FileSystems fileSystems) implements Adapter<ImportedPool> {
    private static MountedVolume mounted(ImportedPool pool) {
        return new MountedVolume(pool.group(), pool.volume(), pool.mountPoint(), pool.claim());
    }

    @Override
    public Class<ImportedPool> kind() {
        return ImportedPool.class;
    }

    @Override
    public Facts inspect(ImportedPool resource, Call call) throws HostException {
        return fileSystems.inspect(mounted(resource), call);
    }

    @Override
    public boolean holds(ImportedPool resource, Facts facts) {
        return fileSystems.holds(mounted(resource), facts);
    }

    @Override
    public void apply(ImportedPool resource, Call call) throws HostException {
        fileSystems.apply(mounted(resource), call);
    }

    @Override
    public void revert(ImportedPool resource, Facts before, Call call) throws HostException {
        fileSystems.revert(mounted(resource), before, call);
    }
}
