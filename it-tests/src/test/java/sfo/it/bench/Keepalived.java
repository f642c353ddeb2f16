package sfo.it.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.bench.Benchmark.sleep;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.client.Pings;
import sfo.ops.exec.Exec;

/** keepalived with its default timings. It moves only the address, without fencing or storage. */
final class Keepalived {
    private Keepalived() {}

    /** Measures its outage after a power cut, if it is installed. That becomes the limit for the figures in {@code ours}. */
    static void measure(Benchmark bench, String... ours) {
        if (Exec.find("keepalived").isEmpty()) {
            System.err.println("no comparison with keepalived, which is not installed");
            return;
        }
        String name = "keepalived: address outage";
        bench.repeat("keepalived", run -> {
            try (Cluster cluster =
                    ClusterSpec.needing(Need.REAL_SERVERS, Need.LOCAL_AGENTS).create()) {
                for (Node node : cluster.nodes()) {
                    node.boot();
                    runScript(node, "start");
                }
                runScript(cluster.home(), "serve");
                Pings pings = new Pings(cluster);
                sleep(Duration.ofSeconds(3)); // Lets the product settle.
                cluster.home().cutPower();
                bench.add(name, "ms", pings.outage(System.nanoTime()), 0);
            }
        });
        Stream.of(ours).forEach(figure -> bench.compare(figure, name));
    }

    private static void runScript(Node node, String action) {
        String script = Unchecked.get(
                () -> Files.readString(Path.of(Objects.requireNonNull(Keepalived.class.getResource("keepalived.sh"))
                        .toURI())));
        Exec.Output output = node.exec(Duration.ofMinutes(5), List.of("sh", "-es", action, Cluster.ADDRESS), script);
        assertThat(output.exit()).as("keepalived: %s", output).isZero();
    }
}
