package sfo.ops.linux;

import java.util.List;
import java.util.function.Predicate;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/** Dispatches to the kernel's server or to the user-space one, as the resource specifies. */
record ByKernel<R extends Resource>(Predicate<R> wanted, Adapter<R> kernel, Adapter<R> program) implements Adapter<R> {
    private Adapter<R> of(R resource) {
        return wanted.test(resource) ? kernel : program;
    }

    @Override
    public Class<R> kind() {
        return program.kind();
    }

    /**
     * Reports only the user-space server's missing prerequisites. The host lists the kernel server as a separate
     * plugin.
     */
    @Override
    public List<Lack> lacks() {
        return program.lacks();
    }

    @Override
    public Facts inspect(R resource, Call call) throws HostException {
        return of(resource).inspect(resource, call);
    }

    @Override
    public boolean holds(R resource, Facts facts) {
        return of(resource).holds(resource, facts);
    }

    @Override
    public void apply(R resource, Call call) throws HostException {
        of(resource).apply(resource, call);
    }

    @Override
    public void revert(R resource, Facts before, Call call) throws HostException {
        of(resource).revert(resource, before, call);
    }

    @Override
    public void prepare(R resource, Call call) throws HostException {
        if (wanted.test(resource)) {
            program.discard(resource, call);
        } else {
            program.prepare(resource, call);
        }
    }

    @Override
    public void discard(R resource, Call call) throws HostException {
        program.discard(resource, call);
    }

    @Override
    public void warmUp(R resource) throws HostException {
        of(resource).warmUp(resource);
    }
}
