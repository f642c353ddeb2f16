package sfo.it.simulate.qemu;

import sfo.ops.api.HostException;

/** An operation of the model has failed, as it would with a {@code HostException}. */
final class Refused extends HostException {
    private static final long serialVersionUID = 1;

    Refused(String why) {
        super(why);
    }

    /** Refusals are frequent, and a stack trace is costly. */
    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
