package sfo.protocol.peer;

import java.util.Objects;
import java.util.Optional;

/** An appliance's addresses, which it posts as JSON to each peer's hello port. Fields are append-only. */
public record Introduction(
        String appliance, String host, int port, int helloPort, String mirrorAddress, boolean witness) {
    public static final String PATH = "/introduction";

    public Introduction {
        Objects.requireNonNull(appliance, "appliance");
        Objects.requireNonNull(host, "host");
        Objects.requireNonNull(mirrorAddress, "mirrorAddress");
    }

    /**
     * @param refusal empty if the receiver now knows the appliance
     * @param listed the appliance as the receiver's settings list it; empty from older agents
     */
    public record Reply(String refusal, Optional<Introduction> listed) {
        public Reply(String refusal) {
            this(refusal, Optional.empty());
        }
    }
}
