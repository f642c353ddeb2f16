package sfo.protocol.peer;

import java.util.Objects;

/**
 * Asks for the certificate of the caller's dashboard, and is answered with a {@link RenewalRequest.Reply}. The issuer
 * takes the name and the address from its own settings. Fields are append-only.
 *
 * @param publicKey an RSA key, as Base64 of its X.509 encoding
 * @param domain appended to the caller's name to form an additional host name in the certificate; may be empty
 */
public record WebCertificateRequest(String publicKey, String domain) {
    public static final String PATH = "/web-certificate";

    public WebCertificateRequest {
        Objects.requireNonNull(publicKey, "publicKey");
        Objects.requireNonNull(domain, "domain");
    }
}
