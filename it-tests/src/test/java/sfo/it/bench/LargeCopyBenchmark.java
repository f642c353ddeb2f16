package sfo.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import sfo.it.bench.ClientWorkload.Action;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.client.StockClients;

/** How long other clients wait during a large NFS copy, with the volume's dirty limit and without. Needs Linux 6.2. */
final class LargeCopyBenchmark {
    private static final int MEBIBYTES = 768;
    private static final int MOVE_AT_MEBIBYTES = 640;

    private final Benchmark bench;
    private final Cluster cluster;
    private final RunningClient writer;
    private int files;

    private LargeCopyBenchmark(Benchmark bench, Cluster cluster) {
        this.bench = bench;
        this.cluster = cluster;
        this.writer = Benchmark.startWriter(cluster, "n", "records");
    }

    static void measure(Benchmark bench) {
        try (Cluster cluster = bench.spec().tools("gcc").volume("--size 2G").serve()) {
            LargeCopyBenchmark copies = new LargeCopyBenchmark(bench, cluster);
            bench.repeat(
                    "large copy", run -> List.of(run % 2 == 0, run % 2 != 0).forEach(copies::run));
            copies.writer.assertNothingLost();
        }
    }

    private void run(boolean limited) {
        Node active = cluster.active().orElseThrow();
        String move = "move demo --to " + cluster.peerOf(active);
        String name = limited ? "with the limit: " : "without: ";
        cluster.awaitReady(active);
        active.sfo.awaitDryRun(move);
        if (!limited) {
            active.sh("cd /sys/class/bdi/$(mountpoint -d " + Cluster.TANK
                    + "); echo 0 >strict_limit; echo 100 >max_ratio");
        }
        CompletableFuture<Double> first = startCopy(active);
        bench.add(name + "slowest SMB mkdir", "ms", slowestMkdir(first), 0);
        bench.add(name + "copy of " + MEBIBYTES + " MiB", "ms", first.join(), 0);

        CompletableFuture<Double> second = startCopy(active);
        String large = "find " + Cluster.TANK + "/data -name 'copy*' -size +" + MOVE_AT_MEBIBYTES + "M";
        Benchmark.awaitPrecisely(
                "most of the file is copied",
                () -> second.isDone() || !active.sh(large).isEmpty());
        bench.add(
                name + "longest pause in a move",
                "ms",
                bench.longestWait(cluster, name + "move", writer, () -> active.sfo.must(move)),
                0);
        second.join();
    }

    private CompletableFuture<Double> startCopy(Node active) {
        active.sh("cd " + Cluster.TANK + "/data; truncate --no-create -s 0 copy*; sync -f .");
        String prefix = "copy" + files++;
        ClientWorkload copy = new ClientWorkload("nfs", Action.WRITE, MEBIBYTES, 1024, 1);
        return CompletableFuture.supplyAsync(() -> copy.run(cluster, "nfs://" + Cluster.ADDRESS + "/n", prefix));
    }

    private double slowestMkdir(CompletableFuture<?> copy) {
        double slowest = 0;
        while (!copy.isDone()) {
            String mkdir = "mkdir directory" + files++;
            slowest = Math.max(
                    slowest,
                    Benchmark.millis(() -> assertThat(StockClients.of(cluster).smbError("s", mkdir))
                            .isEmpty()));
            Benchmark.sleep(Duration.ofMillis(200));
        }
        return slowest;
    }
}
