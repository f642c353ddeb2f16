package sfo.it.cluster.installed;

import java.nio.file.Files;
import java.nio.file.Path;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;

/** A server on the gateway. A Bash script handles each connection, and appends what it receives to {@code $0.received}. */
final class RecordingServer {
    private final Path received;

    RecordingServer(Cluster cluster, int port, String handler) {
        Path script = Unchecked.get(() -> Files.writeString(cluster.folder().resolve("port-" + port), handler));
        received = Unchecked.get(() -> Files.createFile(Path.of(script + ".received")));
        Shell gateway = cluster.real().network();
        gateway.spawn(
                "exec socat TCP-LISTEN:%d,bind=10.77.0.254,fork,reuseaddr 'EXEC:bash %s'".formatted(port, script));
        Wait.until(
                "the gateway listens on port " + port,
                () -> !gateway.sh("ss -Hltn sport = " + port).isBlank());
    }

    String received() {
        return Unchecked.get(() -> Files.readString(received));
    }
}
