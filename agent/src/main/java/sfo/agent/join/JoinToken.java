package sfo.agent.join;

import java.time.Instant;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Endpoints;
import sfo.protocol.model.Invalid;

/**
 * The token with which a new appliance joins: {@code sfo1-SECRET-PIN@HOST:PORT}.
 *
 * @param secret 128 random bits that prove the right to join
 * @param pin the SHA-256 fingerprint of the CA's certificate
 */
public record JoinToken(String secret, String pin, String host, int port) {
    private static final Pattern FORM = Pattern.compile("sfo1-([0-9a-f]{32})-([0-9a-f]{64})@(\\S+):(\\d{1,5})");

    /** A newly issued token. Its text is shown only once. */
    public record Issued(String token, Instant expires) {}

    /** @throws Invalid if the token is malformed; the message omits the text, which may be a secret */
    public static JoinToken parse(String text) {
        Matcher parts = FORM.matcher(text.strip());
        int port = parts.matches() ? Integer.parseInt(parts.group(4)) : 0;
        if (port < 1 || port > 65535) {
            throw new Invalid("token", "(not shown)", "the whole token, in the form sfo1-SECRET-PIN@ADDRESS:PORT");
        }
        Cidr.literal("the token's address", parts.group(3));
        return new JoinToken(parts.group(1), parts.group(2), parts.group(3), port);
    }

    public String text() {
        return "sfo1-" + secret + "-" + pin + "@" + host + ":" + port;
    }

    @Override
    public String toString() {
        return "token for " + Endpoints.of(host, port);
    }
}
