package sfo.agent.tls;

/** A certificate was not obtained or not installed, and the previous one stays in use. The message says why. */
public final class CertificateRefused extends Exception {
    private static final long serialVersionUID = 1L;

    public CertificateRefused(String message) {
        super(message);
    }

    public CertificateRefused(String message, Throwable cause) {
        super(message, cause);
    }
}
