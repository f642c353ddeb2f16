package sfo.it.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.bench.Benchmark.sleep;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.client.Pings;
import sfo.ops.exec.Exec;

/**
 * Other products that move an address, with their default timings and without fencing. Each has a script with the same
 * name.
 */
enum OtherProduct {
    /** Moves only the address. */
    KEEPALIVED("keepalived"),
    /** Moves a group of dummy resources, and the address last. */
    PACEMAKER("pacemakerd corosync cibadmin /usr/lib/ocf/resource.d/heartbeat/IPaddr2");

    private final String programs;
    private final String label = name().toLowerCase(Locale.ROOT);

    OtherProduct(String programs) {
        this.programs = programs;
    }

    /**
     * Measures the other product's outage after a power cut, and uses it as the limit for the figures in {@code ours}.
     * Skipped if that product is not installed.
     */
    void measure(Benchmark bench, int resources, String... ours) {
        List<String> missing = Stream.of(programs.split(" "))
                .filter(program -> Exec.find(program).isEmpty())
                .toList();
        if (!missing.isEmpty()) {
            System.err.println("no comparison with " + label + ": this machine lacks " + missing);
            return;
        }
        String name = resources + " resources of " + label + ": address outage";
        bench.repeat(label, run -> {
            try (Cluster cluster =
                    ClusterSpec.needing(Need.REAL_SERVERS, Need.LOCAL_AGENTS).create()) {
                for (Node node : cluster.nodes()) {
                    node.boot();
                    runScript(node, "start", resources);
                }
                runScript(cluster.home(), "serve", resources);
                Pings pings = new Pings(cluster);
                sleep(Duration.ofSeconds(3)); // Lets the product settle.
                cluster.home().cutPower();
                bench.add(name, "ms", pings.outage(System.nanoTime()), 0);
            }
        });
        Stream.of(ours).forEach(figure -> bench.compare(figure, name));
    }

    private void runScript(Node node, String action, int resources) {
        String script = Unchecked.get(
                () -> Files.readString(Path.of(Objects.requireNonNull(OtherProduct.class.getResource(label + ".sh"))
                        .toURI())));
        Exec.Output output = node.exec(
                Duration.ofMinutes(5),
                List.of("sh", "-es", action, Cluster.ADDRESS, String.valueOf(resources)),
                script);
        assertThat(output.exit()).as("%s: %s", label, output).isZero();
    }
}
