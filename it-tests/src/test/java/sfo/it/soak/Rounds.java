package sfo.it.soak;

import static sfo.it.bench.Benchmark.awaitHeartbeats;
import static sfo.it.bench.Benchmark.command;
import static sfo.it.bench.Benchmark.millis;
import static sfo.it.bench.Benchmark.sleep;
import static sfo.it.bench.Benchmark.startWriter;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.lab.HostDump;
import sfo.agent.lab.Workload;
import sfo.it.bench.Usage;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.NamespaceCluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;

/**
 * In each round, appliance a loses power, b takes over, a returns and the failover is undone. The agent of b runs
 * throughout.
 */
final class Rounds {
    /** After this round everything has been loaded and cached, so later growth is a leak. */
    static final int SETTLED = 3;

    /** Keeps each file below the client's size limit. */
    private static final int ROUNDS_PER_FILE = 10;

    /**
     * The tolerated growth in open descriptors, since connections between agents come and go. A leak of one per round
     * soon exceeds it.
     */
    private static final int DESCRIPTORS = 10;

    private static final int THREADS = 10;

    /** The tolerated memory growth, since the JVM may use more of its bounded heap over time. */
    private static final double MEBIBYTES = 64;

    final List<Long> failovers = new ArrayList<>();
    final List<Long> undos = new ArrayList<>();
    final List<String> lost = new ArrayList<>();
    final List<String> leaks = new ArrayList<>();
    Map<String, Usage> before = Map.of();
    Map<String, Usage> after = Map.of();
    long acknowledged;

    private final Cluster cluster;
    private final Node a;
    private final Node b;

    Rounds(Cluster cluster) {
        this.cluster = cluster;
        a = cluster.home();
        b = cluster.peerOf(a);
    }

    void run(int rounds) throws IOException {
        NavigableMap<String, NavigableSet<String>> settled = new TreeMap<>();
        for (int first = 1; first <= rounds; first += ROUNDS_PER_FILE) {
            RunningClient client = cluster instanceof NamespaceCluster
                    ? startWriter(cluster, "n", "records-" + first)
                    : cluster.startWriter("records-" + first);
            for (int round = first; round <= rounds && round < first + ROUNDS_PER_FILE; round++) {
                double total = millis(() -> round(client));
                System.err.printf(
                        "round %d of %d: failover %d ms, undo %d ms, total %.0f ms%n",
                        round, rounds, failovers.get(round - 1), undos.get(round - 1), total);
                if (round == SETTLED) {
                    settled = hostState();
                    before = usage();
                }
            }
            Workload.Verdict verdict = client.verify();
            acknowledged += verdict.acknowledged();
            lost.addAll(verdict.lost());
            client.workload().close();
        }
        findLeaks(settled);
    }

    private void round(RunningClient client) {
        b.sfo.awaitCheck();
        awaitHeartbeats();
        a.cutPower();
        failovers.add(Math.round(millis(() -> command(b, "failover demo --reason soak"))));
        client.awaitWrites(20);

        a.start();
        cluster.awaitMirrors(b, a);
        b.sfo.awaitDryRun("undo demo");
        undos.add(Math.round(millis(() -> command(b, "undo demo --reason soak"))));
        cluster.awaitMirrors(a, b);
        client.awaitWrites(20);
    }

    /**
     * The state to compare for leaks: b's host dump, and the file names on all appliances. For appliance a, only files
     * matter, because nothing else survives its power cuts. Excludes the journal and backups, which have their own size
     * limits.
     */
    private NavigableMap<String, NavigableSet<String>> hostState() throws IOException {
        NavigableMap<String, NavigableSet<String>> state = b.dump();
        for (Node node : cluster.nodes()) {
            try (Stream<Path> all = Files.walk(node.home())) {
                state.put(
                        "files of " + node,
                        all.map(file -> node.home().relativize(file).toString())
                                .filter(file -> !file.matches("data/(journal|backups)/.*"))
                                .collect(Collectors.toCollection(TreeSet::new)));
            }
        }
        return state;
    }

    private Map<String, Usage> usage() throws IOException {
        return cluster instanceof NamespaceCluster
                ? Usage.ofAppliance(b)
                : Map.of("agent", Usage.of(b.local().pid()));
    }

    /**
     * Polls until nothing looks leaked, because the connections of appliance a take a while to time out after its power
     * cut.
     */
    private void findLeaks(NavigableMap<String, NavigableSet<String>> settled) throws IOException {
        long deadline = System.nanoTime() + Duration.ofSeconds(45).toNanos();
        do {
            sleep(Duration.ofMillis(500));
            after = usage();
            leaks.clear();
            leaks.addAll(HostDump.differences(settled, hostState()));
            leaks.addAll(grown());
        } while (!leaks.isEmpty() && System.nanoTime() < deadline);
    }

    private List<String> grown() {
        List<String> grown = new ArrayList<>();
        after.forEach((name, is) -> {
            Usage was = before.getOrDefault(name, Usage.NONE);
            if (is.processes() > was.processes()) {
                grown.add("processes " + name + ": " + was.processes() + ", then " + is.processes());
            }
            if (is.descriptors() > was.descriptors() + DESCRIPTORS) {
                grown.add("descriptors of " + name + ": " + was.descriptors() + ", then " + is.descriptors());
            }
            if (is.threads() > was.threads() + THREADS) {
                grown.add("threads of " + name + ": " + was.threads() + ", then " + is.threads());
            }
            if (is.residentMiB() > was.residentMiB() + MEBIBYTES) {
                grown.add(String.format(
                        "memory of %s: %.0f MiB, then %.0f MiB", name, was.residentMiB(), is.residentMiB()));
            }
        });
        return grown;
    }
}
