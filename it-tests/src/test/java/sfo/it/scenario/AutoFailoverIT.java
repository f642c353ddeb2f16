package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static sfo.testing.Invariants.holdsFor;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Switch;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Automatic failover of a pair with a witness and a lease, under a writing client. */
@Tag("I1")
@Tag("I4")
@HostTest
@LongTest
@Execution(CONCURRENT)
class AutoFailoverIT extends Scenario {
    /** Longer than the lease, the probes and a failover together. */
    private static final int WATCHED_SECONDS = 9;

    private static final String ON = "group set demo --auto-failover on";

    @Test
    void doesNotStartUnlessTheActiveApplianceIsGone() {
        serve(realServers().nodes("a", "b", "w"));
        a.sfo.refused("AUTO-FAILOVER-UNSAFE", ON);
        a.sfo.must("group set demo --lease 5 -y");
        a.sfo.must(ON);
        assertThat(a.sfo.run("group set demo --no-witness w -y").out()).contains("three voters");
        long generation = b.sfo.status().generation();
        RunningClient writer = cluster.startWriter("records");

        a.killAgent();
        assertNoFailover(generation, WATCHED_SECONDS);
        a.start();
        cluster.awaitReady(a);

        for (Node sender : cluster.members()) {
            lan().drop(sender, Switch.ports(sender), Switch.ports(cluster.peerOf(sender)));
            assertNoFailover(generation, WATCHED_SECONDS);
            lan().heal();
            cluster.awaitReady(a);
        }
        for (int flap = 0; flap < 3; flap++) {
            lan().isolate(a);
            assertNoFailover(generation, 1);
            lan().heal();
            writer.awaitWrite();
            assertNoFailover(generation, 3);
        }
        cluster.awaitReady(a);
        assertThat(b.sfo.text("status")).containsPattern("Auto-failover +on");

        cluster.node("w").cutPower();
        writer.awaitWrite();
        a.cutPower();
        assertNoFailover(generation, WATCHED_SECONDS);
        b.sfo.must("failover demo --override both-are-off");
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    @Test
    void handlesAPowerCutAndAFrozenApplianceAndThenStops() {
        serve(realServers().automatic());
        RunningClient writer = cluster.startWriter("records");
        a.cutPower();
        b.sfo.awaitServing();
        writer.awaitWrite();
        assertThat(b.sfo.history().toString())
                .contains("automatic failover", "b, w received no heartbeat", "\"verdict\":\"DEAD\"");
        a.start();
        cluster.awaitReady(b);
        assertThat(b.sfo.status().state()).isEqualTo("FAILED_OVER");

        b.freeze();
        a.sfo.awaitServing();
        b.thaw();
        assertThat(a.sfo.status().codes()).contains("AUTO-FAILOVER-STOPPED");
        writer.awaitWrite();
        writer.assertNothingLost();

        b.sfo.awaitState("STANDING_BY");
        cluster.awaitReady(a);
        a.sfo.must(ON);
        assertThat(a.sfo.text("status")).doesNotContain("AUTO-FAILOVER-STOPPED");
    }

    private void assertNoFailover(long generation, int seconds) {
        holdsFor(
                Duration.ofSeconds(seconds),
                "no failover starts",
                () -> b.sfo.status().generation() == generation);
    }
}
