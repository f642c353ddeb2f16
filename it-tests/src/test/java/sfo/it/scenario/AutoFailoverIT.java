package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.lab.Workload;
import sfo.it.bench.ServedGroup;
import sfo.it.harness.Labs;
import sfo.testing.HostTest;
import sfo.testing.Invariants;
import sfo.testing.LongTest;

/** Automatic failover of a pair with a witness and a lease, under a writing client. */
@Tag("I1")
@Tag("I4")
@HostTest
@LongTest
@Timeout(500)
class AutoFailoverIT {
    /** Longer than the lease, the proof and a failover together. */
    private static final Duration WATCHED = Duration.ofSeconds(8);

    private static final String ON = "group set demo --auto-failover on";

    private static void staysOnA(ServedGroup site, long generation, Duration time) {
        Invariants.holdsFor(time, "no failover starts", () -> site.generation("b") == generation);
    }

    private static void nft(ServedGroup site, String command) throws IOException {
        site.run(site.lab.atSwitch(List.of("nft", command)));
    }

    @Test
    void doesNotFireUnlessTheActiveApplianceIsGone() throws Exception {
        Labs.assumePossible("nft");
        try (ServedGroup site = new ServedGroup("a", "b", "w")) {
            site.serve("");
            assertThat(site.type("a", ON).err()).contains("AUTO-FAILOVER-UNSAFE");
            site.must("a", "group set demo --lease 4 -y");
            site.must("a", ON);
            assertThat(site.type("a", "group set demo --no-witness w -y").err()).contains("three voters");
            long generation = site.generation("b");
            try (Workload client = site.lab.writer(Duration.ofMillis(20))) {
                client.start();
                site.lab.killAgent("a");
                staysOnA(site, generation, WATCHED);
                site.lab.startAgent("a");
                site.awaitAllUp();
                site.awaitReady("a", "b");

                for (String from : List.of("a", "b")) {
                    String to = from.equals("a") ? "b" : "a";
                    nft(
                            site,
                            "table bridge oneway { chain f { type filter hook forward priority 0; iifname { p0" + from
                                    + ", p1" + from + " } oifname { p0" + to + ", p1" + to + " } drop; }; }");
                    staysOnA(site, generation, WATCHED);
                    nft(site, "delete table bridge oneway");
                    site.awaitAllUp();
                    site.awaitReady("a", "b");
                }
                for (int flap = 0; flap < 3; flap++) {
                    site.lab.isolate("a");
                    staysOnA(site, generation, Duration.ofSeconds(1));
                    site.lab.join();
                    site.awaitWrite(client);
                    staysOnA(site, generation, Duration.ofSeconds(3));
                }
                site.awaitReady("a", "b");
                assertThat(site.must("b", "status")).containsPattern("Auto-failover +on");

                site.lab.cutPower("w");
                site.awaitWrite(client);
                site.lab.cutPower("a");
                staysOnA(site, generation, WATCHED);
                site.must("b", "failover demo --override both-are-off");
                site.needNothingLost(client);
            }
        }
    }

    @Test
    void firesForAPowerCutAndAFrozenApplianceAndThenStops() throws Exception {
        Labs.assumePossible("nft");
        try (ServedGroup site = new ServedGroup("a", "b", "w")) {
            site.serve("--lease 4");
            site.must("a", ON);
            try (Workload client = site.lab.writer(Duration.ofMillis(20))) {
                client.start();
                site.lab.cutPower("a");
                site.awaitServedBy("b");
                site.awaitWrite(client);
                assertThat(site.must("b", "history demo --json"))
                        .contains("automatic failover", "b, w received no heartbeat", "\"verdict\":\"DEAD\"");

                site.lab.powerOn("a");
                site.awaitAllUp();
                site.awaitReady("b", "a");
                assertThat(site.must("b", "status")).contains("FAILED_OVER");
                site.lab.freeze("b");
                site.awaitServedBy("a");
                site.lab.thaw("b");
                assertThat(site.must("a", "status")).contains("AUTO-FAILOVER-STOPPED");
                site.needNothingLost(client);
            }
            // The setting needs every member, and b restarts its actor system before it rejoins.
            site.awaitAllUp();
            site.sfo.awaitDone("a", ServedGroup.LIMIT, ON.split(" "));
            assertThat(site.must("a", "status")).doesNotContain("AUTO-FAILOVER-STOPPED");
        }
    }
}
