package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Optional;

/**
 * The export on which a secondary receives writes: its host, TCP port and name. The name contains the claim.
 *
 * @param tunnelKey the sender's public key, while two agents set up the volume's tunnel
 * @param nodeId the sender's node ID, for a managed volume on DRBD 9
 */
public record Target(
        String volume,
        String host,
        int port,
        String export,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> tunnelKey,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Integer> nodeId) {
    public Target(String volume, String host, int port, String export) {
        this(volume, host, port, export, Optional.empty(), Optional.empty());
    }

    public Target withTunnelKey(String key) {
        return new Target(volume, host, port, export, Optional.of(key), Optional.empty());
    }

    public Target withNodeId(int id) {
        return new Target(volume, host, port, export, Optional.empty(), Optional.of(id));
    }

    /** The export alone, without the sender's key and node ID. */
    public Target withoutTunnelKey() {
        return new Target(volume, host, port, export);
    }
}
