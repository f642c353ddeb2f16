package sfo.it.bench;

import static sfo.it.bench.Benchmark.awaitPrecisely;
import static sfo.it.bench.Benchmark.millis;
import static sfo.it.bench.Benchmark.sleep;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import sfo.config.load.SettingsFile;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;

/** The agent's start time, its use of processor and memory, and the cost of monitoring. */
final class AgentBenchmark {
    /**
     * The time for the JIT compiler to settle. It compiles a method after 200 calls, and periodic work runs every three
     * or four seconds.
     */
    private static final Duration WARM_UP = Duration.ofMinutes(14);

    /**
     * How long the idle agent is measured. This is long enough to include a periodic inspection of the served
     * resources.
     */
    private static final Duration IDLE = Duration.ofSeconds(60);

    private static final double TICKS_PER_SECOND = 100;
    private static final String CLIENT_FLAGS =
            "-Xint -XX:+UseSerialGC -XX:+UseTransparentHugePages -XX:-UsePerfData -Xshare:auto -Xmx32m";

    /** A script that sends the requests of an open dashboard and a Prometheus server for 20 s. */
    private static final String REQUESTS = """
            for round in $(seq 20); do
                for path in "" metrics api/v1/status api/v1/overview api/v1/history api/v1/backups; do
                    curl -sSf -o /dev/null "http://127.0.0.1:7802/$path"
                done
                sleep 1
            done
            """;

    private AgentBenchmark() {}

    static void startAndIdle(Benchmark bench, ClusterSpec spec) {
        bench.repeat("agent", run -> {
            try (Cluster cluster = spec.create()) {
                Node a = cluster.home();
                start(cluster.node("b"));
                bench.add("agent: switched on to ready", "ms", millis(() -> start(a)), 2500);
                cluster.serve();
                clientProcesses(bench, a);
                if (run == bench.runs) {
                    idle(bench, a.local().pid());
                }
            }
        });
    }

    private static void start(Node node) {
        node.start();
        awaitPrecisely("the agent of " + node + " is ready", () -> node.log().contains(" (started in "));
    }

    private static void clientProcesses(Benchmark bench, Node node) {
        String[] empty = Stream.concat(
                        Stream.of(System.getProperty("java.home") + "/bin/java", "-cp", "it-tests/target/test-classes"),
                        Stream.of((CLIENT_FLAGS + " " + EmptyProgram.class.getName()).split(" ")))
                .toArray(String[]::new);
        String launcher = Path.of("agent/bin/sfo").toAbsolutePath().toString();
        String socket = SettingsFile.load(node.settings()).socket().toString();
        for (int sample = 0; sample < 3; sample++) {
            bench.add(
                    "java, an empty program (this machine's own speed)",
                    "ms",
                    millis(() -> Shell.LOCAL.output(empty)),
                    0);
            bench.add(
                    "sfo status, as a whole process",
                    "ms",
                    millis(() -> node.output(launcher, "--socket", socket, "status")),
                    200);
        }
    }

    private static void idle(Benchmark bench, long pid) {
        System.err.println("waiting " + WARM_UP.toMinutes() + " minutes for the agents to warm up");
        sleep(WARM_UP);
        bench.repeat("idle", run -> {
            double before = ticks(pid);
            sleep(IDLE);
            bench.add(
                    "agent: idle, of one core",
                    "%",
                    (ticks(pid) - before) / TICKS_PER_SECOND / IDLE.toSeconds() * 100,
                    1);
            bench.add("agent: resident", "MiB", Usage.of(pid).residentMiB(), 160);
        });
    }

    /** The process's user and system time, in clock ticks. */
    private static double ticks(long pid) {
        String stat = Unchecked.get(() -> Files.readString(Path.of("/proc/" + pid + "/stat")));
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return Double.parseDouble(fields[11]) + Double.parseDouble(fields[12]);
    }

    static void monitoring(Benchmark bench) {
        bench.repeat("monitoring", run -> {
            double without;
            try (Cluster cluster = bench.spec().serve()) {
                without = residentAfter(cluster.home(), "sleep 20");
            }
            bench.add("agent: resident without HTTP", "MiB", without, 0);
            try (Cluster cluster =
                    bench.spec().beforeStart(AgentBenchmark::enableMonitoring).serve()) {
                bench.add(
                        "agent: more with HTTP and alerts",
                        "MiB",
                        residentAfter(cluster.home(), REQUESTS) - without,
                        20);
                Path alerts = alerts(cluster.node("b"));
                double delay = millis(() -> {
                    cluster.home().cutPower();
                    awaitPrecisely("b's alert", () -> Files.readString(alerts).contains("sfo failover demo"));
                });
                bench.add("power cut to alert", "ms", delay, 5000);
            }
        });
    }

    private static void enableMonitoring(Cluster cluster) {
        for (Node node : cluster.nodes()) {
            Unchecked.run(() -> Files.createFile(alerts(node)));
            node.addSettings("sfo.http.listen = \"127.0.0.1:7802\"");
            node.addSettings("sfo.alerts.command = [ /usr/bin/tee, -a, \"" + alerts(node) + "\" ]");
        }
    }

    private static Path alerts(Node node) {
        return node.home().resolve("alerts.txt");
    }

    private static double residentAfter(Node node, String script) {
        node.sh(script);
        return Usage.of(node.local().pid()).residentMiB();
    }
}
