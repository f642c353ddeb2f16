package sfo.ops.embedded;

import java.io.IOException;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/** A step that changes nothing. It holds while {@link #look} finds no fault. */
abstract class Check<R extends Resource> extends Simple<R> {
    Check(Class<R> kind, EmbeddedHost host) {
        super(kind, host);
    }

    abstract String failure(R resource, Facts fault);

    @Override
    public final boolean holds(R resource, Facts facts) {
        return facts.isNothing();
    }

    @Override
    final void make(R resource) throws IOException {
        Facts fault = look(resource);
        if (!fault.isNothing()) {
            throw new IOException(failure(resource, fault));
        }
    }

    @Override
    final void putBack(R resource, Facts before) {}
}
