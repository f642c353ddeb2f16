package sfo.agent.startup;

/** The agent cannot start, and no changes were made. The message says what is wrong, where, and how to fix it. */
public final class StartRefused extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public StartRefused(String message) {
        super(message);
    }

    public StartRefused(String message, Throwable cause) {
        super(message, cause);
    }
}
