package sfo.it.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Workload;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** Measures automatic failover: how fast it is, and that a busy appliance does not set it off. */
final class Unattended {
    private static final Duration PACE = Duration.ofMillis(10);

    private static final Pattern REACTION =
            Pattern.compile("automatic (failover|handover) of group demo|: repair \\d of |restarting failed resources");

    private static final Pattern RECEIVED = Pattern.compile("(\\d+) received");

    private Unattended() {}

    /**
     * @param reactions the failovers, handovers and repairs that began; even a fenced one counts
     * @param lostPings of ten a second. The kernel answers them under any load, unless the lease has expired
     */
    record UnderLoad(long reactions, long lostPings) {}

    private static void serve(ServedGroup site, boolean fence, boolean lease) throws IOException {
        if (fence) {
            site.withDummyFences();
        }
        site.serve(lease ? "--lease 2" : "");
        site.must("a", "group set demo --auto-failover on");
        site.awaitVote("a", "b");
    }

    /** Milliseconds from a power cut to a client's first successful I/O, with a fence device or else with a lease. */
    static double failover(boolean fence) throws IOException, InterruptedException {
        try (ServedGroup site = new ServedGroup("a", "b", NamespaceLab.WITNESS)) {
            serve(site, fence, !fence);
            try (Workload client = site.lab.writer(PACE)) {
                client.start();
                TimeUnit.SECONDS.sleep(3); // until heartbeats have reported the client's connection
                long cut = System.nanoTime();
                site.lab.cutPower("a");
                site.needNothingLost(client);
                return client.log().longestGap(cut).toNanos() / 1e6;
            }
        }
    }

    /** Milliseconds for which a client's write waits after the standby loses power, under the vote or else the timing rule. */
    static double stall(boolean automatic) throws IOException, InterruptedException {
        try (ServedGroup site = new ServedGroup("a", "b", NamespaceLab.WITNESS)) {
            if (automatic) {
                serve(site, false, true);
            } else {
                site.serve("");
            }
            try (Workload client = site.lab.writer(PACE)) {
                client.start();
                TimeUnit.SECONDS.sleep(3); // until the client writes steadily
                long cut = System.nanoTime();
                site.lab.cutPower("b");
                TimeUnit.SECONDS.sleep(1); // so that the next success is not that of a write from before the cut
                site.needNothingLost(client);
                return client.log().longestGap(cut).toNanos() / 1e6;
            }
        }
    }

    /** Keeps a's processors and the volume busy, in a group with the shortest lease. */
    static UnderLoad underLoad(Duration time) throws IOException, InterruptedException {
        try (ServedGroup site = new ServedGroup("a", "b", NamespaceLab.WITNESS)) {
            serve(site, true, true);
            String load = "for n in $(seq $(($(nproc) * 2))); do timeout SECONDS sha256sum /dev/zero & done\n"
                    + "for file in /srv/sfo/demo/tank/load " + site.lab.folder().resolve("a/data/load") + "; do\n"
                    + "timeout SECONDS sh -c \"while :; do dd if=/dev/urandom of=$file bs=1M count=128 conv=fsync; done\" & done\n";
            long lostPings;
            try (Workload client = site.lab.writer(PACE)) {
                client.start();
                site.sh(
                        "a",
                        "exec >/dev/null 2>&1 </dev/null\n"
                                + load.replace("SECONDS", String.valueOf(time.toSeconds())));
                lostPings = lostPings(site, time);
                site.needNothingLost(client);
            }
            List<String> lines = new ArrayList<>(Files.readAllLines(site.lab.log("a")));
            lines.addAll(Files.readAllLines(site.lab.log("b")));
            return new UnderLoad(lines.stream().filter(REACTION.asPredicate()).count(), lostPings);
        }
    }

    private static long lostPings(ServedGroup site, Duration time) throws IOException {
        long sent = time.toSeconds() * 10;
        List<String> ping = List.of("ping", "-nq", "-i", "0.1", "-c", String.valueOf(sent), Lab.ADDRESS);
        try {
            String report = new Exec().need(Call.within(time.multipliedBy(2)), site.lab.atClient(ping), "");
            Matcher received = RECEIVED.matcher(report);
            if (!received.find()) {
                throw new IOException("unexpected output of ping: " + report);
            }
            return sent - Long.parseLong(received.group(1));
        } catch (HostException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
