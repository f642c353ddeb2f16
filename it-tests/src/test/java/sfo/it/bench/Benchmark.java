package sfo.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.IntConsumer;
import org.awaitility.Awaitility;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Disk;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Unchecked;
import sfo.testing.SimulatedDisk;

/** What all benchmarks share: the options, the clusters and the figures that have been measured. */
public final class Benchmark {
    public final int runs;
    final boolean slowDisks;
    private final Map<String, Figure> figures = new LinkedHashMap<>();

    Benchmark(int runs, boolean slowDisks) {
        this.runs = runs;
        this.slowDisks = slowDisks;
    }

    /** A cluster in namespaces, with a volume of the demo's size. */
    ClusterSpec spec() {
        ClusterSpec spec =
                ClusterSpec.needing(Need.REAL_SERVERS, Need.LOCAL_AGENTS).volume("--size 256M");
        return slowDisks
                ? spec.tools("nbdfuse").beforeStart(cluster -> cluster.nodes().forEach(this::addSystemDisk))
                : spec;
    }

    /**
     * Puts the data directory, with the journal and the backing files, on a disk of its own. The mount lasts until a
     * power cut.
     */
    private void addSystemDisk(Node node) {
        node.boot();
        node.sh(
                "mkfs.ext4 -q -T largefile -E nodiscard,lazy_itable_init=0 %1$s; mount --mkdir %1$s %2$s; chmod 700 %2$s"
                        .formatted(addDisk(node, "system", 8192), node.data()));
    }

    /** Adds a disk, and returns its device's path. */
    String addDisk(Node node, String name, int mebibytes) {
        Disk disk = node.addDisk(name, mebibytes);
        disk.drive().setFlushTime(slowDisks ? SimulatedDisk.SLOW_FLUSH : Duration.ZERO);
        return disk.device();
    }

    /**
     * Runs the work. With slow disks, also records how many flushes each appliance made meanwhile, including flushes
     * caused by clients.
     */
    <T> T countingFlushes(Cluster cluster, String name, Callable<T> work) {
        Map<Node, Long> before = new LinkedHashMap<>();
        cluster.nodes().forEach(node -> before.put(node, flushes(node)));
        T result = Unchecked.get(work);
        if (slowDisks) {
            before.forEach(
                    (node, count) -> add(name + ": flushes on " + node, "", (double) (flushes(node) - count), 0));
        }
        return result;
    }

    /** A client's longest wait in milliseconds, from the start of an event until it writes again. */
    double longestWait(Cluster cluster, String name, RunningClient client, Runnable event) {
        return countingFlushes(cluster, name, () -> {
            long begin = System.nanoTime();
            event.run();
            client.awaitWrite();
            return client.longestWait(begin).toNanos() / 1e6;
        });
    }

    private static long flushes(Node node) {
        return node.disks().stream().mapToLong(disk -> disk.drive().flushes()).sum();
    }

    void repeat(String description, IntConsumer measurement) {
        for (int run = 1; run <= runs; run++) {
            System.err.println(description + ", " + run + " of " + runs);
            measurement.accept(run);
        }
    }

    /** @param limit 0 if there is none */
    public void add(String name, String unit, double value, double limit) {
        List<Double> values =
                new ArrayList<>(figures.containsKey(name) ? figures.get(name).runs() : List.of());
        values.add(value);
        figures.put(name, new Figure(name, unit, values, limit));
    }

    /** Sets the named figure's limit to the baseline's median. */
    void compare(String name, String baseline) {
        double limit = figure(baseline).median();
        figures.computeIfPresent(name, (key, figure) -> new Figure(name, figure.unit(), figure.runs(), limit));
    }

    /** Sets the named figure's limit to the baseline's median, and removes the baseline from the report. */
    void compareAndDrop(String name, String baseline) {
        compare(name, baseline);
        figures.remove(baseline);
    }

    Figure figure(String name) {
        return Objects.requireNonNull(figures.get(name), name);
    }

    List<Figure> figures() {
        return List.copyOf(figures.values());
    }

    /**
     * Runs a command and asserts that it succeeds. Uses the real client program, so that timings include its startup.
     */
    public static void command(Node node, String command) {
        var reply = node.sfo.client(command);
        assertThat(reply.exit()).as("on %s, sfo %s: %s", node, command, reply).isZero();
    }

    /** Writes every 10 ms, like the demo's client. */
    public static RunningClient startWriter(Cluster cluster, String export, String file) {
        return cluster.startWriter(
                Unchecked.get(() -> cluster.real().lab.nfsClient(export, file, Duration.ofMillis(10))));
    }

    /**
     * Waits until heartbeats have reported the clients' connections to the standby. The standby resets those
     * connections when it takes over.
     */
    public static void awaitHeartbeats() {
        sleep(Duration.ofSeconds(3));
    }

    /** Polls often enough to time an event. */
    static void awaitPrecisely(String description, Callable<Boolean> condition) {
        Awaitility.await(description)
                .pollInterval(Duration.ofMillis(10))
                .atMost(Duration.ofMinutes(4))
                .until(condition);
    }

    public static void sleep(Duration time) {
        Unchecked.run(() -> Thread.sleep(time.toMillis()));
    }

    public static double millis(Unchecked.Action work) {
        long begin = System.nanoTime();
        Unchecked.run(work);
        return (System.nanoTime() - begin) / 1e6;
    }
}
