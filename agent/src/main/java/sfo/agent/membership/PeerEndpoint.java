package sfo.agent.membership;

import java.io.IOException;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import sfo.protocol.json.Json;

/**
 * A JSON endpoint on the hello port, for callers that have a member certificate.
 *
 * @param handler receives the name from the caller's certificate, and the request. It may block for a few seconds. A result of type {@code byte[]} is sent as it is.
 */
public record PeerEndpoint<Q>(String path, Class<Q> request, BiFunction<String, Q, Object> handler, int maxBytes) {
    /** Uses the default size limit, which suits small requests. */
    public PeerEndpoint(String path, Class<Q> request, BiFunction<String, Q, Object> handler) {
        this(path, request, handler, 64 << 10);
    }

    /** The peer's release does not have the endpoint. */
    public static final class Unknown extends IOException {
        private static final long serialVersionUID = 1L;

        Unknown(String path) {
            super("the agent does not know the request " + path);
        }
    }

    /** @throws UncheckedIOException if the JSON does not match the endpoint's request type */
    Supplier<Object> prepare(String caller, String json) {
        Q parsed = Json.read(json, request);
        return () -> handler.apply(caller, parsed);
    }
}
