package sfo.it.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.bench.Benchmark.sleep;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Status;

/** Measures the cost of many idle groups, and the time between the first and the last of their automatic failovers. */
final class GroupsBenchmark {
    /** The number of groups is limited because each needs an address in the lab's network. */
    static final int MAX_GROUPS = 100;

    private static final Duration SETTLE = Duration.ofSeconds(30);

    /**
     * How long the idle groups are measured. This is long enough to include a periodic inspection of the served
     * resources.
     */
    private static final Duration IDLE = Duration.ofSeconds(60);

    /** The wait before the first status query, which would otherwise take processor time from the failovers. */
    private static final Duration UNDISTURBED = Duration.ofSeconds(12);

    private final Benchmark bench;
    private final Cluster cluster;
    private final List<String> groups;
    private final Node a;
    private final Node b;

    private GroupsBenchmark(Benchmark bench, Cluster cluster, int count) {
        this.bench = bench;
        this.cluster = cluster;
        this.groups = IntStream.rangeClosed(1, count).mapToObj(n -> "g" + n).toList();
        this.a = cluster.home();
        this.b = cluster.peerOf(a);
    }

    static void measure(Benchmark bench, int count) {
        bench.repeat(count + " groups", run -> {
            try (Cluster cluster = bench.spec().nodes("a", "b", Cluster.WITNESS).create()) {
                GroupsBenchmark benchmark = new GroupsBenchmark(bench, cluster, count);
                benchmark.serve();
                benchmark.idle();
                benchmark.powerCut();
            }
        });
    }

    private void serve() {
        cluster.start();
        for (String group : groups) {
            a.sfo.must("group create " + group + " --home a --member a --nic a=eth0 --member b --nic b=eth0 --witness w"
                    + " --lease 5 --auto-failover on --gateway 10.77.0.254 -y --address 10.77.0."
                    + (100 + groups.indexOf(group)) + "/24");
            a.sfo.must("cdp create " + group + "/tank --size 96M");
            a.sfo.must("share create " + group + " n --nfs --volume tank --path data --client 10.77.0.0/24");
            a.sfo.must("share create " + group + " s --smb --guest --volume tank --path data");
        }
        for (String group : groups) {
            b.sfo.await(group + " is mirrored", all -> new Status(all.json(), group).replicatesAs("SECONDARY"));
            a.sfo.await(group + " holds writes", all -> new Status(all.json(), group).holdsWrites());
        }
    }

    private void idle() {
        sleep(SETTLE);
        Map<Node, ProcessorTime> before = new LinkedHashMap<>();
        cluster.nodes().forEach(node -> before.put(node, ProcessorTime.of(node)));
        sleep(IDLE);
        before.forEach((node, earlier) -> {
            ProcessorTime used = ProcessorTime.of(node).minus(earlier);
            String role = node.equals(a) ? "active" : node.equals(b) ? "standby" : "witness";
            addLoad(role + ", agent and its commands", used.agent().plus(used.commands()), 5);
            addLoad(role + ", commands alone", used.commands(), 0);
            addLoad(role + ", servers and mirrors", used.others(), 0);
        });
    }

    private void addLoad(String name, Duration used, double limit) {
        bench.add("idle " + name, "%", 100.0 * used.toMillis() / IDLE.toMillis(), limit);
    }

    private void powerCut() {
        Instant cut = Instant.now();
        a.cutPower();
        sleep(UNDISTURBED);
        DoubleSummaryStatistics ends = groups.stream()
                .mapToDouble(
                        group -> Duration.between(cut, endOfFailover(group)).toMillis() / 1000.0)
                .summaryStatistics();
        bench.add("power cut to the end of the first failover", "s", ends.getMin(), 0);
        bench.add("power cut to the end of the last failover", "s", ends.getMax(), 0);
        bench.add("first to last failover", "s", ends.getMax() - ends.getMin(), 2);
    }

    private Instant endOfFailover(String group) {
        b.sfo.await(group + " is served", all -> new Status(all.json(), group).serves());
        List<JsonNode> failovers = b.sfo.must("history", group)
                .json()
                .valueStream()
                .filter(saga -> saga.path("kind").asText().equals("failover"))
                .toList();
        assertThat(failovers).as("the attempts to fail over %s", group).hasSize(1);
        return Instant.parse(failovers.get(0).path("ended").asText());
    }
}
