package sfo.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Status;
import sfo.it.cluster.Wait;
import sfo.it.cluster.machine.LeaseModules;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Engine;

/** Overloads the active appliance of a pair with a tie-breaker, under ever shorter leases, and counts the needless reactions and pauses. */
record LoadBenchmark(Benchmark bench, Engine engine) {
    private static final List<Integer> LEASES = List.of(5, 3, 2);

    private static final Pattern REACTION =
            Pattern.compile("automatic (failover|handover) of group demo|: repair \\d of |restarting failed resources");

    /** Takes all but 64 MiB of the available memory, so that the kernel keeps evicting cached files. */
    private static final String MEMORY_LOAD = """
            mount --mkdir -t tmpfs -o size=100% none /run/load
            fallocate -l "$(awk '/^MemAvailable/ { print $2 - 65536 }' /proc/meminfo)K" /run/load/taken
            """;

    /** DRBD runs on machines with memory of their own, so only that engine also gets a memory load. */
    void measure(Duration time) {
        ClusterSpec spec = engine == Engine.DRBD
                ? ClusterSpec.needing(Need.REAL_SERVERS).engine(engine).beforeStart(LeaseModules::install)
                : bench.spec();
        try (Cluster cluster = spec.volume("--size 300M --fs btrfs")
                .withTiebreaker()
                .group("--lease 5 --auto-failover on")
                .serve()) {
            RunningClient client = cluster.startWriter("records");
            if (engine == Engine.DRBD) {
                cluster.home().sh(MEMORY_LOAD);
            }
            for (int lease : LEASES) {
                if (!isCalm(cluster, lease, time)) {
                    break;
                }
            }
            client.awaitWrite();
            client.assertNothingLost();
        }
    }

    private boolean isCalm(Cluster cluster, int lease, Duration time) {
        Node active = cluster.home();
        cluster.awaitReady(active);
        active.sfo.must("group set demo -y --lease " + lease);
        active.sfo.await("every link holds writes", Status::holdsWrites);
        cluster.awaitReady(active);
        // The load outlasts the pings, so that its effect can be read afterwards.
        startLoad(active, time.toSeconds() + 15);
        String name = "lease of " + lease + " s: ";
        long lost = bench.countingFlushes(cluster, name + "load", () -> lostPings(cluster, time));
        String[] state = active.sh(
                        "awk '/^MemAvailable/ { print $2 / 1024 } FILENAME ~ /avg/ { print $1 }' /proc/meminfo /proc/loadavg")
                .split("\n");
        bench.add(name + "available memory", "MiB", Double.parseDouble(state[0]), 0);
        bench.add(name + "load average", "", Double.parseDouble(state[1]), 0);
        Wait.until("the load has ended", () -> !active.succeeds("pgrep -x timeout"));
        List<String> reactions = cluster.members().stream()
                .flatMap(member -> member.log().lines())
                .filter(REACTION.asPredicate())
                .toList();
        reactions.forEach(System.err::println);
        bench.add(name + "failovers, handovers and repairs", "", reactions.size(), 0);
        bench.add(name + "pings lost, of " + pings(time), "", (double) lost, 0);
        return reactions.isEmpty();
    }

    /** Runs two busy programs for each processor, and a writer on each disk. */
    private static void startLoad(Node active, long seconds) {
        active.spawn("""
                for n in $(seq $(($(nproc) * 2))); do timeout %1$d sha256sum /dev/zero & done
                for file in %2$s/load %3$s/load; do
                    timeout %1$d sh -c "while :; do dd if=/dev/urandom of=$file bs=1M count=64 conv=fsync; done" &
                done
                """.formatted(seconds, Cluster.TANK, active.data()));
    }

    private static long pings(Duration time) {
        return time.toSeconds() * 10;
    }

    /** Counts the unanswered pings. The kernel answers pings under any load, unless the lease has expired. */
    private static long lostPings(Cluster cluster, Duration time) {
        List<String> ping = List.of("ping", "-nq", "-i", "0.1", "-c", String.valueOf(pings(time)), Cluster.ADDRESS);
        Exec.Output report = cluster.real().client().exec(time.multipliedBy(2), ping, "");
        Matcher received = Pattern.compile("(\\d+) received").matcher(report.out());
        assertThat(received.find()).as("ping's summary in %s", report).isTrue();
        return pings(time) - Long.parseLong(received.group(1));
    }
}
