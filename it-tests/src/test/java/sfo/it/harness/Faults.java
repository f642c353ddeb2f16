package sfo.it.harness;

/** Counts the faults that the current thread's test has injected. */
public final class Faults {
    private static final ThreadLocal<Integer> SOFAR = ThreadLocal.withInitial(() -> 0);

    private Faults() {}

    /** An agent was killed or frozen, with or without its appliance's power, or a network was cut. */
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
