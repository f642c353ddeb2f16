package sfo.it.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.bench.Benchmark.awaitHeartbeats;
import static sfo.it.bench.Benchmark.startWriter;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Fault;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Status;
import sfo.it.cluster.Unchecked;
import sfo.ops.exec.Exec;

/** Measures the speed of automatic failover and repair, and checks that heavy load triggers neither. */
final class AutomaticBenchmark {
    private static final Pattern REACTION =
            Pattern.compile("automatic (failover|handover) of group demo|: repair \\d of |restarting failed resources");

    /** @param survivor the appliance that serves after the fault on a */
    private record Case(String name, Fault fault, String survivor) {}

    private static final List<Case> FAULTS = List.of(
            new Case("dead disk", Fault.DISK_DEAD, "b"),
            new Case("disk fails writes", Fault.DISK_FAILS_WRITES, "b"),
            new Case("hung disk", Fault.DISK_HUNG, "b"),
            new Case("killed storage daemon", Fault.STORAGE_DAEMON_KILLED, "a"),
            new Case("hung storage daemon", Fault.STORAGE_DAEMON_HUNG, "a"),
            new Case("killed front end", Fault.FUSE_DAEMON_KILLED, "a"),
            new Case("killed nfs server", Fault.NFS_SERVER_KILLED, "a"),
            new Case("hung nfs server", Fault.NFS_SERVER_HUNG, "a"),
            new Case("no carrier", Fault.NO_CARRIER, "b"),
            new Case("blocked port", Fault.FRONT_CANNOT_RECEIVE, "b"),
            new Case("hung agent", Fault.AGENT_HUNG, "b"));

    private final Benchmark bench;

    AutomaticBenchmark(Benchmark bench) {
        this.bench = bench;
    }

    private ClusterSpec withWitness() {
        return bench.spec().nodes("a", "b", Cluster.WITNESS);
    }

    /** A cluster with fence devices that only record their state. */
    private ClusterSpec withFences() {
        return withWitness().tools("fence_dummy").beforeStart(cluster -> {
            for (Node member : cluster.members()) {
                Path state =
                        Unchecked.get(() -> Files.writeString(cluster.folder().resolve("power-" + member), "on"));
                cluster.peerOf(member)
                        .addFence(member, "agent = fence_dummy, options { status_file = \"" + state + "\" }");
            }
        });
    }

    private static void enableAutomaticFailover(Cluster cluster) {
        cluster.home().sfo.must("group set demo --auto-failover on");
        cluster.home().sfo.await("every link holds writes", Status::holdsWrites);
        cluster.awaitReady(cluster.home());
    }

    void powerCuts() {
        String fenced = "power cut to first I/O, fence device";
        String leased = "power cut to first I/O, lease of 2 s";
        String stall = "stall when the standby fails, automatic failover ";
        bench.repeat("automatic failover", run -> {
            powerCut(fenced, withFences(), true, "a");
            powerCut(leased, withWitness().group("--lease 2"), true, "a");
            powerCut(stall + "on", withWitness().group("--lease 2"), true, "b");
            powerCut(stall + "off", withWitness(), false, "b");
            powerCut(leased + ", tie-breaker", bench.spec().withTiebreaker().group("--lease 2"), true, "a");
            powerCut(stall + "on, tie-breaker", bench.spec().withTiebreaker().group("--lease 2"), true, "b");
        });
        Keepalived.measure(bench);
    }

    private void powerCut(String name, ClusterSpec spec, boolean automatic, String victim) {
        try (Cluster cluster = spec.serve()) {
            if (automatic) {
                enableAutomaticFailover(cluster);
            }
            RunningClient client = startWriter(cluster, "n", "records");
            awaitHeartbeats();
            bench.add(name, "ms", bench.longestWait(cluster, name, client, cluster.node(victim)::cutPower), 0);
            client.assertNothingLost();
        }
    }

    void faults() {
        bench.repeat("faults", run -> FAULTS.forEach(this::fault));
    }

    private void fault(Case test) {
        System.err.println(test.name);
        try (Cluster cluster = withWitness()
                .tools("nbdfuse")
                .group("--lease 4")
                .withoutVolume()
                .serve()) {
            Node a = cluster.home();
            cluster.createVolumeAndShares("--size 256M --backing a=" + bench.addDisk(a, Cluster.VOLUME, 320));
            cluster.awaitReady(a);
            enableAutomaticFailover(cluster);
            RunningClient client = cluster.startWriter("records");
            client.awaitWrites(100);

            double outage = bench.longestWait(cluster, test.name, client, () -> {
                test.fault.inject(cluster, a);
                cluster.node(test.survivor).sfo.awaitServing();
            });
            bench.add(test.name + ": outage", "ms", outage, test.name.startsWith("hung") ? 45_000 : 15_000);
            client.assertNothingLost();
        }
    }

    /** Keeps a's processors and disks busy, in a group with the shortest lease. */
    void underLoad(Duration time) {
        try (Cluster cluster = withFences().group("--lease 2").serve()) {
            enableAutomaticFailover(cluster);
            RunningClient client = startWriter(cluster, "n", "records");
            cluster.home().spawn("""
                            for n in $(seq $(($(nproc) * 2))); do timeout %1$d sha256sum /dev/zero & done
                            for file in %2$s/load %3$s/load; do
                                timeout %1$d sh -c "while :; do dd if=/dev/urandom of=$file bs=1M count=128 conv=fsync; done" &
                            done
                            """.formatted(
                            time.toSeconds(), Cluster.TANK, cluster.home().data()));
            long lost = bench.countingFlushes(cluster, "load", () -> lostPings(cluster, time));
            client.awaitWrite();
            client.assertNothingLost();

            long reactions = cluster.members().stream()
                    .flatMap(member -> member.log().lines())
                    .filter(REACTION.asPredicate())
                    .count();
            bench.add(
                    "failovers, handovers and repairs in " + time.toMinutes() + " minutes of load",
                    "",
                    (double) reactions,
                    0);
            bench.add("pings lost to an expired lease", "", (double) lost, 0);
        }
    }

    /** Counts the unanswered pings. The kernel answers pings under any load, unless the lease has expired. */
    private static long lostPings(Cluster cluster, Duration time) {
        long sent = time.toSeconds() * 10;
        List<String> ping = List.of("ping", "-nq", "-i", "0.1", "-c", String.valueOf(sent), Cluster.ADDRESS);
        Exec.Output report = cluster.real().client().exec(time.multipliedBy(2), ping, "");
        Matcher received = Pattern.compile("(\\d+) received").matcher(report.out());
        assertThat(received.find()).as("ping's summary in %s", report).isTrue();
        return sent - Long.parseLong(received.group(1));
    }
}
