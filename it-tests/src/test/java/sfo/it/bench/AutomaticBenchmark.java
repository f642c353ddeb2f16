package sfo.it.bench;

import static sfo.it.bench.Benchmark.awaitHeartbeats;
import static sfo.it.bench.Benchmark.startWriter;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Fault;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Status;
import sfo.it.cluster.Unchecked;

/** Measures the speed of automatic failover and repair. */
final class AutomaticBenchmark {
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
            bench.add(test.name + ": outage", "ms", outage, test.fault == Fault.STORAGE_DAEMON_HUNG ? 45_000 : 12_000);
            client.assertNothingLost();
        }
    }
}
