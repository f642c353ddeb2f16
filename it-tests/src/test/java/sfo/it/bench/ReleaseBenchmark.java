package sfo.it.bench;

import static sfo.it.bench.Benchmark.awaitHeartbeats;
import static sfo.it.bench.Benchmark.command;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.client.Pings;
import sfo.it.release.Release;
import sfo.protocol.model.Engine;

/** Compares the takeovers of this build with those of another, for a group with NFS, SMB and iSCSI. */
record ReleaseBenchmark(Benchmark bench, Engine engine, Release other) {
    private static final String OTHER = "other ";

    ReleaseBenchmark(Benchmark bench, Engine engine, Path checkout) {
        this(bench, engine, new Release(checkout.toAbsolutePath()));
    }

    /** The other build's medians become the limits. */
    void measure(int shares) {
        String move = shares + " shares: address outage in a move";
        String failover = shares + " shares: failover command to the address";
        bench.repeat(shares + " shares", run -> {
            // The order alternates, because this host's speed drifts.
            for (String side : run % 2 == 0 ? List.of("", OTHER) : List.of(OTHER, "")) {
                takeOver(shares, side, move, failover);
            }
        });
        bench.compareAndDrop(move, OTHER + move);
        bench.compareAndDrop(failover, OTHER + failover);
    }

    private void takeOver(int shares, String side, String move, String failover) {
        ClusterSpec spec = engine == Engine.DRBD ? ClusterSpec.needing(Need.REAL_SERVERS) : bench.spec();
        if (side.equals(OTHER)) {
            spec.beforeStart(other::install);
        }
        try (Cluster cluster = spec.engine(engine).withoutVolume().serve()) {
            Node a = cluster.home();
            Node b = cluster.peerOf(a);
            // The second share starts Samba.
            List<RunningClient> clients = ShareBenchmark.addShares(cluster, Math.max(shares, 2), 1);
            // Only this build has a class archive. The first move loads the classes on both sides, and is not timed.
            a.sfo.whenReady("move demo");

            Pings pings = new Pings(cluster, Duration.ofMillis(20));
            awaitStandby(cluster, a, side);
            b.sfo.awaitDryRun("undo demo");
            long begin = System.nanoTime();
            command(b, "undo demo");
            add(side + move, pings.outage(begin));

            awaitStandby(cluster, b, side);
            a.cutPower();
            b.sfo.awaitDryRun("failover demo");
            begin = System.nanoTime();
            command(b, "failover demo");
            add(side + failover, pings.untilReply(begin));
            for (RunningClient client : clients) {
                client.awaitWrite();
                client.assertNothingLost();
            }
        }
    }

    private void add(String name, double millis) {
        System.err.println("  " + name + ": " + Math.round(millis) + " ms");
        bench.add(name, "ms", millis, 0);
    }

    private static void awaitStandby(Cluster cluster, Node standby, String side) {
        cluster.awaitReady(cluster.peerOf(standby));
        if (!side.equals(OTHER)) {
            cluster.awaitPrepared(standby, 3);
        }
        awaitHeartbeats();
    }
}
