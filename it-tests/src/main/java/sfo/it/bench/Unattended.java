package sfo.it.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Workload;

/** Measures automatic failover: how fast it is, and that a busy appliance does not set it off. */
final class Unattended {
    private static final Duration PACE = Duration.ofMillis(10);

    private static final Pattern REACTION =
            Pattern.compile("automatic (failover|handover) of group demo|: repair \\d of |restarting failed resources");

    private Unattended() {}

    private static void serve(ServedGroup site, boolean fence) throws IOException {
        if (fence) {
            site.withDummyFences();
        }
        site.serve(fence ? "" : "--lease 2");
        site.must("a", "group set demo --auto-failover on");
        site.awaitVote("a", "b");
    }

    /** Milliseconds from a power cut to a client's first successful I/O, with a fence device or else with a lease. */
    static double failover(boolean fence) throws IOException, InterruptedException {
        try (ServedGroup site = new ServedGroup("a", "b", NamespaceLab.WITNESS)) {
            serve(site, fence);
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
                serve(site, false);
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

    /** The number of failovers, handovers and repairs that began while a's processors and the volume were kept busy. Even a fenced one counts. */
    static long falseFailovers(Duration time) throws IOException, InterruptedException {
        try (ServedGroup site = new ServedGroup("a", "b", NamespaceLab.WITNESS)) {
            serve(site, true);
            String load = "for n in $(seq $(($(nproc) * 2))); do timeout SECONDS sha256sum /dev/zero & done\n"
                    + "for file in /srv/sfo/demo/tank/load " + site.lab.folder().resolve("a/data/load") + "; do\n"
                    + "timeout SECONDS sh -c \"while :; do dd if=/dev/urandom of=$file bs=1M count=128 conv=fsync; done\" & done\n";
            try (Workload client = site.lab.writer(PACE)) {
                client.start();
                site.sh(
                        "a",
                        "exec >/dev/null 2>&1 </dev/null\n"
                                + load.replace("SECONDS", String.valueOf(time.toSeconds())));
                TimeUnit.SECONDS.sleep(time.toSeconds());
                site.needNothingLost(client);
            }
            List<String> lines = new ArrayList<>(Files.readAllLines(site.lab.log("a")));
            lines.addAll(Files.readAllLines(site.lab.log("b")));
            return lines.stream().filter(REACTION.asPredicate()).count();
        }
    }
}
