package sfo.it.bench;

import static sfo.it.bench.Benchmark.awaitHeartbeats;
import static sfo.it.bench.Benchmark.command;
import static sfo.it.bench.Benchmark.millis;
import static sfo.it.bench.Benchmark.sleep;
import static sfo.it.bench.Benchmark.startWriter;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.client.Pings;

/** Manual failovers and moves of a group with many shares, half of them NFS and half SMB. */
public final class ShareBenchmark {
    private static final int LUN_MEBIBYTES = 16;

    /** Drops tickle ACKs, which are recognized by sequence and acknowledgement numbers of 0. */
    private static final String DROP_TICKLES =
            "table bridge bench { chain tickles { type filter hook forward priority 0; tcp sequence 0 tcp ackseq 0 drop; }; }";

    /**
     * The timings of one failover, in milliseconds.
     *
     * @param command the duration of the command
     * @param first from the command's start to I/O on the first export
     * @param last from the command's start to I/O on the last export
     * @param outage the time without a ping reply
     */
    private record Failover(double command, double first, double last, double outage) {}

    private ShareBenchmark() {}

    /**
     * Adds a volume, shares and LUNs to an empty group. Returns two clients: one writes to the first NFS export,
     * the other to the last.
     */
    public static List<RunningClient> addShares(Cluster cluster, int shares, int luns) {
        Node a = cluster.home();
        int exports = (shares + 1) / 2;
        cluster.createVolume("--size " + (256 + luns * (LUN_MEBIBYTES + 1)) + "M");
        a.sh("mkdir $(seq -f " + Cluster.TANK + "/data/s%g " + exports + ")");
        Path nfs = writeNumbered(cluster, "exports", exports, "/old/s# *(rw,no_root_squash)");
        Path smb = writeNumbered(
                cluster, "smb.conf", shares - exports, "[s#]\npath = /old/s#\nread only = no\nguest ok = yes");
        a.sfo.must("share import demo " + nfs + " " + smb + " --root /old=tank:data -y");
        if (luns > 0) {
            a.sfo.must("target create demo vm --client 10.77.0.0/24 --volume tank"
                    + (" --size " + LUN_MEBIBYTES + "M").repeat(luns));
        }
        List<RunningClient> clients =
                List.of(startWriter(cluster, "old/s1", "first"), startWriter(cluster, "old/s" + exports, "last"));
        cluster.awaitReady(a);
        awaitHeartbeats();
        return clients;
    }

    /** Writes a file with copies of an entry, in which # stands for 1, 2 and so on. */
    static Path writeNumbered(Cluster cluster, String name, int count, String entry) {
        List<String> entries = IntStream.rangeClosed(1, count)
                .mapToObj(number -> entry.replace("#", String.valueOf(number)))
                .toList();
        return Unchecked.get(() -> Files.write(cluster.folder().resolve(name), entries));
    }

    static void failovers(Benchmark bench, int shares) {
        String name = shares + " shares";
        String outage = name + ": address outage, typed after 1 s";
        bench.repeat(name, run -> {
            Failover failover = failOver(bench, name, shares, Duration.ofSeconds(1), true);
            bench.add(name + ": command to its end", "ms", failover.command, 0);
            bench.add(name + ": command to first good I/O on the first", "ms", failover.first, 0);
            bench.add(name + ": command to first good I/O on the last", "ms", failover.last, 5000);
            bench.add(outage, "ms", failover.outage, 0);
        });
        if (shares == 1) {
            Keepalived.measure(bench, outage);
        }
    }

    /**
     * Compares failovers with and without tickle ACKs. Each run waits longer between the power cut and the failover,
     * because a client's retransmission interval grows over time.
     */
    static void tickles(Benchmark bench) {
        String with = "command to first good I/O, with tickle ACKs";
        String without = "command to first good I/O, without";
        bench.repeat("tickle ACKs", run -> {
            for (String name : List.of(with, without)) {
                bench.add(
                        name, "ms", failOver(bench, name, 2, Duration.ofSeconds(5L * run), name.equals(with)).first, 0);
            }
        });
        bench.compare(with, without);
    }

    /** @param delay from the power cut to the command */
    private static Failover failOver(Benchmark bench, String name, int shares, Duration delay, boolean tickles) {
        try (Cluster cluster = bench.spec().withoutVolume().serve()) {
            List<RunningClient> clients = addShares(cluster, shares, shares / 10);
            if (!tickles) {
                cluster.real().network().output("nft", DROP_TICKLES);
            }
            Pings pings = new Pings(cluster);
            cluster.home().cutPower();
            sleep(delay);

            long begin = System.nanoTime();
            double command = bench.countingFlushes(
                    cluster, name, () -> millis(() -> command(cluster.node("b"), "failover demo")));
            Failover failover = new Failover(
                    command, firstWrite(clients.get(0), begin), firstWrite(clients.get(1), begin), pings.outage(begin));
            clients.forEach(RunningClient::assertNothingLost);
            return failover;
        }
    }

    private static double firstWrite(RunningClient client, long since) {
        client.awaitWrite();
        return (client.workload().log().firstAfter(since).orElseThrow() - since) / 1e6;
    }

    static void moves(Benchmark bench) {
        try (Cluster cluster = bench.spec().withoutVolume().serve()) {
            List<RunningClient> clients = addShares(cluster, 2, 0);
            // The first round warms up the code for both move and undo, and is not reported.
            moveAndUndo(new Benchmark(1, false), cluster, clients.get(0));
            bench.repeat("moves", run -> moveAndUndo(bench, cluster, clients.get(0)));
            clients.forEach(RunningClient::assertNothingLost);
        }
        bench.compare("move: longest pause", "undo: longest pause");
    }

    private static void moveAndUndo(Benchmark bench, Cluster cluster, RunningClient client) {
        for (Node active : cluster.members()) {
            String verb = active.equals(cluster.home()) ? "move" : "undo";
            cluster.awaitMirrors(active, cluster.peerOf(active));
            active.sfo.awaitDryRun(verb + " demo");
            awaitHeartbeats();
            bench.add(
                    verb + ": longest pause",
                    "ms",
                    bench.longestWait(cluster, verb, client, () -> command(active, verb + " demo")),
                    0);
        }
    }
}
