package sfo.ops.api;

/** The job must not run here, because its group is served elsewhere or its definition has changed. */
public final class TakenAway extends HostException {
    private static final long serialVersionUID = 1L;

    public TakenAway(String message) {
        super(message);
    }

    public TakenAway(String message, Throwable cause) {
        super(message, cause);
    }
}
