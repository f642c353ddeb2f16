package sfo.protocol.peer;

import java.util.List;
import java.util.Objects;

/**
 * Peer messages that are sent to the hello port on the storage network, while the cluster's transport does not work.
 *
 * @param deaf whether the sender receives nothing from the receiver through that transport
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
