package sfo.protocol.peer;

import java.util.Objects;

/**
 * Asks for a new certificate. It is posted as JSON to a peer's hello port. It carries no name, because the certificate
 * is always issued to the name in the caller's current certificate. Fields are append-only.
 *
 * @param publicKey the caller's RSA key, as Base64 of its X.509 encoding
 */
public record RenewalRequest(String publicKey) {
    public static final String PATH = "/renewal";

    public RenewalRequest {
        Objects.requireNonNull(publicKey, "publicKey");
    }

    /**
     * The issuer's response.
     *
     * @param certificate the new certificate, as Base64 of its DER encoding; empty if refused
     * @param authority the CA's certificate, in the same form
     * @param refusal empty if the certificate was issued
     */
    public record Reply(String certificate, String authority, String refusal) {
        public static Reply refused(String why) {
            return new Reply("", "", why);
        }
    }
}
