package sfo.protocol.peer;

import java.util.List;

/**
 * Peer messages that are sent to the hello port on the storage network, while the cluster's transport does not work.
 *
 * @param deaf whether the sender receives nothing from the receiver through that transport
 */
public record Relay(boolean deaf, List<Envelope> messages) {
    public static final String PATH = "/relay";

    /** One message, as the cluster's serializer writes it, in Base64. */
    public record Envelope(String manifest, String payload) {}
}
