package sfo.it.kernel;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;

/** Measures how long managed DRBD takes to restore redundancy after a crash of the primary, at two sizes. */
class RecoveryBenchmark extends Scenario {
    private static final int RUNS = Integer.getInteger("sfo.rounds", 3);
    private static final String TIME_RESYNCS = """
            begin=$(date +%s%3N)
            for v in 0 1; do
                (until grep -qs "^10$v: cs:Connected .*ds:UpToDate/UpToDate" /proc/drbd; do sleep 0.2; done
                echo $v $(($(date +%s%3N) - begin))) &
            done | sort | cut -d' ' -f2
            """;

    /** @param millis from the start of the returning agent until its replica is up to date */
    record Result(int mebibytes, List<Long> millis) {}

    /** Both volumes get the same writes, and recover from the same crash. */
    @Test
    void measure() {
        List<Result> results = List.of(new Result(128, new ArrayList<>()), new Result(1280, new ArrayList<>()));
        create(Machines.withoutDisks());
        String small = Benchmarks.addDisk(cluster, 'c', results.get(0).mebibytes());
        String large = Benchmarks.addDisk(cluster, 'd', results.get(1).mebibytes());
        cluster.serve();
        a.sfo.must("cdp create demo/v0 --engine drbd" + Machines.backings(cluster, small));
        a.sfo.must("cdp create demo/v1 --engine drbd" + Machines.backings(cluster, large));
        // The first crash is not counted: the activity log still holds what mkfs has written.
        for (int run = 0; run <= RUNS; run++) {
            Node active = run % 2 == 0 ? a : b;
            cluster.awaitReady(active);
            active.sh(
                    "for v in /srv/sfo/demo/v?; do dd if=/dev/urandom of=$v/file bs=1M count=32 conv=fsync,notrunc; done");
            cluster.failOverTo(cluster.peerOf(active));
            active.start();
            List<String> times = active.sh(TIME_RESYNCS).lines().toList();
            for (int volume = 0; volume < results.size() && run > 0; volume++) {
                results.get(volume).millis().add(Long.parseLong(times.get(volume)));
            }
            System.out.println(active.sh("dmesg | grep -o 'drbd10.: Began resync.*'") + times);
        }
        results.forEach(result -> System.out.println(result.mebibytes() + " MiB: " + result.millis() + " ms"));
        Benchmarks.save(results);
    }
}
