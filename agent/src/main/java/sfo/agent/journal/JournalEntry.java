package sfo.agent.journal;

import akka.persistence.serialization.MessageFormats.PersistentMessage;
import akka.protobufv3.internal.ByteString;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import sfo.protocol.events.StoredEvent;
import sfo.protocol.json.Json;

/** One event as Akka's LevelDB plugin stores it. Large payloads are compressed, so they are read only on request. */
final class JournalEntry {
    private static final int KEY_BYTES = 20;

    final byte[] key;
    final PersistentMessage message;

    private JournalEntry(byte[] key, PersistentMessage message) {
        this.key = key;
        this.message = message;
    }

    /**
     * Parses a database entry, or returns empty if it is Akka's own bookkeeping. An event's key consists of the
     * entity's number, the sequence number and 0.
     */
    static Optional<JournalEntry> of(Map.Entry<byte[], byte[]> stored) throws IOException {
        ByteBuffer numbers = ByteBuffer.wrap(stored.getKey());
        return stored.getKey().length != KEY_BYTES || numbers.getLong(4) == 0 || numbers.getInt(12) != 0
                ? Optional.empty()
                : Optional.of(new JournalEntry(stored.getKey(), PersistentMessage.parseFrom(stored.getValue())));
    }

    /** Returns a key that sorts before all of the entity's keys. */
    static byte[] firstKey(int entity) {
        return ByteBuffer.allocate(KEY_BYTES).putInt(entity).array();
    }

    int entity() {
        return entityOf(key);
    }

    static int entityOf(byte[] key) {
        return ByteBuffer.wrap(key).getInt();
    }

    /** The event's class name, optionally followed by a version. */
    String manifest() {
        return message.getPayload().getPayloadManifest().toStringUtf8();
    }

    boolean is(Class<? extends StoredEvent> type) {
        return manifest().equals(type.getName());
    }

    <T extends StoredEvent> T read(Class<T> type) throws IOException {
        try (InputStream in = json()) {
            return Json.MAPPER.readValue(in, type);
        }
    }

    long ordinal() throws IOException {
        try (JsonParser parser = Json.MAPPER.createParser(json())) {
            parser.nextToken();
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                parser.nextToken();
                if (parser.currentName().equals("ordinal")) {
                    return parser.getLongValue();
                }
                parser.skipChildren();
            }
        }
        throw new IOException(
                "event " + message.getSequenceNr() + " of " + message.getPersistenceId() + " has no ordinal");
    }

    /** The end of the JSON text. */
    String tail(int bytes) throws IOException {
        try (InputStream in = json()) {
            byte[] all = in.readAllBytes();
            int length = Math.min(bytes, all.length);
            return new String(all, all.length - length, length, StandardCharsets.UTF_8);
        }
    }

    private InputStream json() throws IOException {
        ByteString payload = message.getPayload().getPayload();
        boolean gzip = payload.size() > 1 && payload.byteAt(0) == 0x1f;
        return gzip ? new GZIPInputStream(payload.newInput(), 1 << 13) : payload.newInput();
    }

    /** Serializes {@code event} so that it can replace {@code template} in the journal. */
    static byte[] replacing(PersistentMessage template, StoredEvent event) {
        return template.toBuilder()
                .setPayload(template.getPayload().toBuilder()
                        .setPayloadManifest(
                                ByteString.copyFromUtf8(event.getClass().getName()))
                        .setPayload(ByteString.copyFrom(Json.bytes(event))))
                .build()
                .toByteArray();
    }
}
