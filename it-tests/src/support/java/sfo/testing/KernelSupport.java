package sfo.testing;

import org.opentest4j.TestAbortedException;

/** Skips tests that the running kernel cannot support. This is the only kind of skip that CI accepts. */
public final class KernelSupport {
    static final class Missing extends TestAbortedException {
        private static final long serialVersionUID = 1;

        Missing(String feature) {
            super("the kernel does not provide " + feature);
        }
    }

    private KernelSupport() {}

    public static void assume(boolean provided, String feature) {
        if (!provided) {
            throw new Missing(feature);
        }
    }
}
