package sfo.protocol.peer;

import java.util.List;
import java.util.Objects;

/**
 * Redeems a join token. It is posted as JSON to the join port. On success, the response is a {@link Grant}. Otherwise
 * it has a status other than 200, with the reason as text. Fields are append-only.
 *
 * @param publicKey the new appliance's RSA key, as Base64 of its X.509 encoding
 */
public record JoinRequest(String secret, Introduction appliance, String publicKey) {
    public static final String PATH = "/join";

    public JoinRequest {
        Objects.requireNonNull(secret, "secret");
        Objects.requireNonNull(appliance, "appliance");
        Objects.requireNonNull(publicKey, "publicKey");
    }

    /**
     * @param certificate Base64 of its DER encoding
     * @param peers every other appliance, the issuer first
     * @param pingTargets the issuer's {@code witnesses} setting
     */
    public record Grant(String certificate, List<Introduction> peers, List<String> pingTargets) {}
}
