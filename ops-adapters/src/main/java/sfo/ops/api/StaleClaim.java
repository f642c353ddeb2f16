package sfo.ops.api;

/** A volume has been served under a claim that is higher than, or conflicts with, the one presented. */
public final class StaleClaim extends HostException {
    private static final long serialVersionUID = 1L;

    private final long generation;

    public StaleClaim(String message, long generation) {
        super(message);
        this.generation = generation;
    }

    /** The generation of the claim found on the volume. */
    public long generation() {
        return generation;
    }
}
