package sfo.protocol.model;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/** Derives the default MAC address of a failover interface. */
public final class AutomaticMac {
    private AutomaticMac() {}

    /**
     * A deterministic, locally administered address ({@code 02:...}). The members' names are part of the hash, because
     * two pairs on one network may use the same group name.
     */
    public static Mac of(String group, String slot, List<String> members) {
        String seed = group + "/" + slot + "/"
                + String.join(",", members.stream().sorted().toList());
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(seed.getBytes(StandardCharsets.UTF_8));
            return new Mac("02:" + HexFormat.ofDelimiter(":").formatHex(digest, 0, 5));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
