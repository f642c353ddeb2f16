package sfo.it.bench;

import java.util.List;
import sfo.agent.lab.IoLog;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.ops.exec.Exec;

/** Pings the failover address every 10 ms, until the cluster is closed. */
final class Pings {
    private final IoLog replies = new IoLog();

    /** Starts pinging, and returns after the first reply. */
    Pings(Cluster cluster) {
        List<String> argv = cluster.real().client().command(List.of("ping", "-n", "-i", "0.01", Cluster.ADDRESS));
        Process ping = Unchecked.get(() -> new Exec().follow(argv, line -> {
            if (line.contains("bytes from")) {
                replies.good(System.nanoTime());
            }
        }));
        cluster.closeAtEnd(() -> {
            ping.descendants().forEach(ProcessHandle::destroy);
            ping.destroy();
        });
        Wait.until("the address replies", () -> replies.count() > 0);
    }

    /**
     * Waits for a reply, and returns the longest gap between replies in milliseconds.
     *
     * @param since the start of the period, as a value of {@link System#nanoTime}
     */
    double outage(long since) {
        long now = System.nanoTime();
        Wait.until("the address replies again", () -> replies.firstAfter(now).isPresent());
        return replies.longestGap(since).toNanos() / 1e6;
    }
}
