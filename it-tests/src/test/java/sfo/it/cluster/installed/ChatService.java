package sfo.it.cluster.installed;

import java.nio.file.Files;
import java.nio.file.Path;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;

/** A stand-in on the gateway for the manual's {@code chat.example.com}. It records webhooks, and has no TLS. */
public final class ChatService {
    private static final String RECEIVE = """
            length=$(sed -un '/^\\r$/q; s/^content-length: \\([0-9]*\\).*/\\1/Ip')
            printf '%s\\n' "$(head -c "$length")" >>"$0.received"
            printf 'HTTP/1.1 204 No Content\\r\\nConnection: close\\r\\n\\r\\n'
            """;

    private final Path received;

    public ChatService(Cluster cluster) {
        Path script = Unchecked.get(() -> Files.writeString(cluster.folder().resolve("webhook"), RECEIVE));
        received = Unchecked.get(() -> Files.createFile(Path.of(script + ".received")));
        Shell gateway = cluster.real().network();
        gateway.spawn("exec socat TCP-LISTEN:80,bind=10.77.0.254,fork,reuseaddr 'EXEC:bash " + script + "'");
        Wait.until(
                "the chat service listens",
                () -> !gateway.sh("ss -Hltn sport = 80").isBlank());
    }

    /** The bodies of all requests so far. */
    public String webhooks() {
        return Unchecked.get(() -> Files.readString(received));
    }
}
