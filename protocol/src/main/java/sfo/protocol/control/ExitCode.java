package sfo.protocol.control;

/** The exit codes of {@code sfo}. */
public enum ExitCode {
    DONE(0),
    USAGE(2),
    /** The command was refused, and no changes were made. */
    REFUSED(3),
    /** The operation failed and was fully rolled back. */
    ROLLED_BACK(4),
    NEEDS_ATTENTION(5),
    NO_AGENT(6),
    /** Another operation is running, or another claim came first. */
    BUSY(7);

    private final int code;

    ExitCode(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }
}
