package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Workload;
import sfo.it.bench.ServedGroup;
import sfo.it.harness.Labs;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A mirrored volume in a group of three, under a writing client. */
@Tag("I4")
@HostTest
@LongTest
@Timeout(500)
class SparesIT {
    @Test
    void theReplicaFollowsTwoFailuresAndTheGroupGoesHome() throws Exception {
        Labs.assumePossible();
        try (ServedGroup site = new ServedGroup("a", "b", "c")) {
            site.serve("");
            site.must("a", "cdp create demo/logs --size 300M --fs xfs");
            site.awaitReady("a", "b");
            try (Workload client = site.lab.writer(Duration.ofMillis(20))) {
                client.start();
                assertThat(site.must("c", "status")).contains("b; spares: c", "not to this spare");
                assertThat(site.must("b", "group set demo --replica c -y")).contains("c is the standby", "edundancy");
                site.awaitReady("a", "c");
                site.must("a", "cdp grow demo/logs --size 340M -y");
                site.must("a", "group set demo --replica b -y");
                site.awaitReady("a", "b");

                site.lab.cutPower("a");
                Exec.Output onSpare = site.type("c", "failover demo --accept-loss");
                assertThat(onSpare.exit()).as("%s", onSpare).isEqualTo(3);
                assertThat(onSpare.err()).contains("SPARE", "on b, run: sfo check demo");
                site.must("b", "failover demo");
                site.awaitWrite(client);
                site.sfo.awaitMirrors("b", "c", ServedGroup.LIMIT);
                site.sfo.awaitReadyWithoutMajority("c", ServedGroup.LIMIT);
                site.awaitWrite(client);

                site.lab.cutPower("b");
                assertThat(site.type("c", "failover demo").err()).contains("NO-MAJORITY");
                site.must("c", "failover demo --override both-are-off");
                site.awaitWrite(client);

                site.lab.powerOn("b");
                site.sfo.awaitMirrors("c", "b", ServedGroup.LIMIT);
                site.lab.powerOn("a");
                site.awaitAllUp();
                site.must("c", "resolve demo");
                site.sfo.awaitDone("c", ServedGroup.LIMIT, "undo", Lab.GROUP, "--dry-run");
                assertThat(site.must("c", "undo demo")).contains("Move the replicas to a");
                site.awaitReady("a", "c");
                site.needNothingLost(client);
            }
            site.must("a", "group remove demo c -y");
            site.awaitReady("a", "b");
            site.must("a", "group add demo c --nic eth0 -y");
            assertThat(site.must("a", "status")).contains("b; spares: c");
        }
    }
}
