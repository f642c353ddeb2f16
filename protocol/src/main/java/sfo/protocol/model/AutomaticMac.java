package sfo.protocol.model;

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
        return new Mac(
                "02:" + HexFormat.ofDelimiter(":").formatHex(HexFormat.of().parseHex(Sha256.of(seed)), 0, 5));
    }
}
