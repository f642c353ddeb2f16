package sfo.it.cluster.client;

import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import sfo.agent.lab.IoLog;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.ops.exec.Exec;

/** Pings the failover address until the cluster is closed. */
public final class Pings {
    private final IoLog replies = new IoLog();

    /** Pings every 10 ms. */
    public Pings(Cluster cluster) {
        this(cluster, Duration.ofMillis(10));
    }

    /** Starts pinging, and returns after the first reply. */
    public Pings(Cluster cluster, Duration interval) {
        String seconds = String.valueOf(interval.toMillis() / 1e3);
        List<String> argv = cluster.real().client().command(List.of("ping", "-n", "-i", seconds, Cluster.ADDRESS));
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
    public double outage(long since) {
        untilReply(System.nanoTime());
        return replies.longestGap(since).toNanos() / 1e6;
    }

    /** Waits for the first reply after a value of {@link System#nanoTime}, and returns the milliseconds between them. */
    public double untilReply(long since) {
        Wait.until("the address replies again", () -> replies.firstAfter(since).isPresent());
        return (replies.firstAfter(since).orElseThrow() - since) / 1e6;
    }

    /** A program's errors since a value of {@link System#nanoTime}. An outage that has not ended counts until now. */
    List<ClientError> errorsOf(Application program, long since) {
        IoLog log = program.log();
        NavigableMap<Long, String> errors = log.timedErrorsAfter(since);
        NavigableSet<Long> answered = replies.successes();
        answered.add(System.nanoTime());
        return errors.entrySet().stream()
                .map(error ->
                        ClientError.of(program.protocol(), error.getValue(), error.getKey(), log.successes(), answered))
                .toList();
    }
}
