package sfo.protocol.peer;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The messages that replicate config backups. {@link Offer} and {@link Parts} can be large, and use chunked reliable
 * delivery. The others may be lost: {@link Hello} is repeated, and its reply carries the full state.
 */
public sealed interface BackupMessage extends PeerMessage {
    /**
     * Periodically asks which of the sender's backups the receiver has.
     *
     * @param producer the serialized reference of the actor that sends the offers; it changes with each start
     */
    record Hello(String producer) implements BackupMessage {}

    /**
     * Identifies the newest of the receiver's backups that the sender has stored and verified. Sent after a hello or a
     * transfer.
     */
    record Holds(Optional<Copy> newest) implements BackupMessage {}

    record Copy(long epoch, long sequence, String sha256) {}

    /** Offers a backup by its header. The receiver replies with {@link Need}. */
    record Offer(long epoch, long sequence, String header) implements BackupMessage {}

    /** @param parts positions in the header's list of parts; empty if the sender already has the whole payload */
    record Need(long epoch, long sequence, List<Integer> parts) implements BackupMessage {}

    /** @param parts the requested parts, by position */
    record Parts(
            long epoch, long sequence, String header, String signature, String certificate, Map<Integer, String> parts)
            implements BackupMessage {}

    /** The backup was rejected. Previously stored backups are unchanged. */
    record Refused(long epoch, long sequence, String reason) implements BackupMessage {}
}
