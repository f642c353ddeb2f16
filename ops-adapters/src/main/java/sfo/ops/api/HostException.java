package sfo.ops.api;

/** An operation on the host failed. The message gives the failure, the evidence and the next step. */
public class HostException extends Exception {
    private static final long serialVersionUID = 1L;

    public HostException(String message) {
        super(message);
    }

    public HostException(String message, Throwable cause) {
        super(message, cause);
    }
}
