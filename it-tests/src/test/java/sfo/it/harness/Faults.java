package sfo.it.harness;

/** How many faults this thread's test has made happen so far. */
public final class Faults {
    private static final ThreadLocal<Integer> SOFAR = ThreadLocal.withInitial(() -> 0);

    private Faults() {}

    /** An agent was killed or frozen, with or without its appliance's power, or a network was cut. */
    public static void happened() {
        SOFAR.set(SOFAR.get() + 1);
    }

    /** From here on it counts anew. */
    static int taken() {
        int all = SOFAR.get();
        SOFAR.remove();
        return all;
    }
}
