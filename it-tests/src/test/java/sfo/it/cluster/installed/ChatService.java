package sfo.it.cluster.installed;

import sfo.it.cluster.Cluster;

/** A stand-in on the gateway for the manual's {@code chat.example.com}. It records webhooks, and has no TLS. */
public final class ChatService {
    private static final String RECEIVE = """
            length=$(sed -un '/^\\r$/q; s/^content-length: \\([0-9]*\\).*/\\1/Ip')
            printf '%s\\n' "$(head -c "$length")" >>"$0.received"
            printf 'HTTP/1.1 204 No Content\\r\\nConnection: close\\r\\n\\r\\n'
            """;

    private final RecordingServer server;

    public ChatService(Cluster cluster) {
        server = new RecordingServer(cluster, 80, RECEIVE);
    }

    /** The bodies of all requests so far. */
    public String webhooks() {
        return server.received();
    }
}
