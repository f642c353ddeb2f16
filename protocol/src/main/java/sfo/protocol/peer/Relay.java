package sfo.protocol.peer;

import java.util.List;
import java.util.Objects;

/**
 * Carries peer messages to the hello port on the storage network when the cluster's normal transport is down.
 *
 * @param deaf true if no messages from the receiver are reaching the sender over the normal transport
 */
public record Relay(boolean deaf, List<Envelope> messages) {
    public static final String PATH = "/relay";

    public Relay {
        messages = List.copyOf(messages);
    }

    /** One message, as the cluster's serializer writes it, in Base64. */
    public record Envelope(String manifest, String payload) {
        public Envelope {
            Objects.requireNonNull(manifest, "manifest");
            Objects.requireNonNull(payload, "payload");
        }
    }
}
