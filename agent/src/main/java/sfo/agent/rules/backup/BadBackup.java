package sfo.agent.rules.backup;

/** A backup that must not be used. The message names the check that failed. */
public final class BadBackup extends Exception {
    private static final long serialVersionUID = 1L;

    public BadBackup(String message) {
        super(message);
    }
}
