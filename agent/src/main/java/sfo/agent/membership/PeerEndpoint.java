package sfo.agent.membership;

import java.io.IOException;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import sfo.protocol.json.Json;

/**
 * A JSON request that the hello port answers for holders of a member certificate.
 *
 * @param handler is given the name in the caller's certificate and the request. It may block for some seconds.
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

    /** @throws UncheckedIOException if the text is not such a request */
    Supplier<Object> prepare(String caller, String json) {
        Q parsed = Json.read(json, request);
        return () -> handler.apply(caller, parsed);
    }
}
