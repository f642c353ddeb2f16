package sfo.agent.tls;

import java.security.SecureRandom;
import java.util.HexFormat;
import sfo.protocol.model.Sha256;

/** Random tokens, and the hashes under which they are stored. */
public final class Secrets {
    private static final SecureRandom RANDOM = new SecureRandom();

    private Secrets() {}

    /** Returns a random 128-bit token in hexadecimal. */
    public static String newToken() {
        byte[] random = new byte[16];
        RANDOM.nextBytes(random);
        return HexFormat.of().formatHex(random);
    }

    /** Returns the text's SHA-256 in hexadecimal. */
    public static String hash(String text) {
        return Sha256.of(text);
    }
}
