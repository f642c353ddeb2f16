package sfo.it.bench;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.ops.exec.Exec;

/** Pings the failover address every 10 ms, until the cluster is closed. */
final class Pings {
    private final BlockingQueue<Long> replies = new LinkedBlockingQueue<>();

    /** Returns after the first reply. */
    Pings(Cluster cluster) {
        List<String> argv =
                cluster.real().client().command(List.of("ping", "-n", "-i", "0.01", "-c", "100000", Cluster.ADDRESS));
        Process ping = Unchecked.get(() -> new Exec().follow(argv, line -> {
            if (line.contains("bytes from")) {
                replies.add(System.nanoTime());
            }
        }));
        cluster.closeAtEnd(() -> {
            ping.descendants().forEach(ProcessHandle::destroy);
            ping.destroy();
        });
        Wait.until("the address replies", () -> !replies.isEmpty());
    }

    private long next() {
        return Unchecked.get(
                () -> Objects.requireNonNull(replies.poll(5, TimeUnit.MINUTES), "no ping reply for 5 minutes"));
    }

    /** Milliseconds between the replies before and after a {@link System#nanoTime} at which no appliance had the address. */
    double outage(long during) {
        long before = during;
        long after = next();
        for (; after < during; after = next()) {
            before = after;
        }
        return (after - before) / 1e6;
    }
}
