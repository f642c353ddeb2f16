package sfo.it.harness;

/** Counts the faults that the current thread's test has injected. */
public final class Faults {
    private static final ThreadLocal<Integer> SOFAR = ThreadLocal.withInitial(() -> 0);

    private Faults() {}

    /** Counts one fault: a killed or frozen agent, a power cut or a network cut. */
    public static void happened() {
        SOFAR.set(SOFAR.get() + 1);
    }

    /** Returns the count and resets it. */
    static int taken() {
        int all = SOFAR.get();
        SOFAR.remove();
        return all;
    }
}
