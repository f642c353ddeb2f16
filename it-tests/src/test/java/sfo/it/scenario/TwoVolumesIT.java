package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/** A group has two volumes, and one of them can no longer be mirrored. */
@LongTest
class TwoVolumesIT extends Scenario {
    @Test
    void replicasStayCrashConsistentWhileTheyWaitToResyncTogether() {
        serve(localServers());
        a.sfo.must("cdp create demo/log --size 96M");
        breakTheLinkOfLog();
        a.sfo.await(
                "tank continues without log",
                s -> s.group().path("mirrors").toString().contains("REPLICATING"));
        a.sh("nft delete table inet broken");

        breakTheLinkOfLog();
        a.cutPower();
        b.sfo.awaitDryRun("failover demo --accept-loss");
        assertThat(b.sfo.refused("MIRROR-BEHIND", "failover demo").out()).doesNotContain("REPLICAS-APART");
        b.sfo.must("failover demo --accept-loss");
    }

    private void breakTheLinkOfLog() {
        cluster.awaitMirrors(a, b);
        a.output("nft", """
                add table inet broken
                add chain inet broken out { type filter hook output priority -1; }
                add rule inet broken out tcp dport 10810 reject with tcp reset
                """);
        a.sfo.await("tank waits", s -> s.toString().contains("volume tank is waiting up to 60 s for volume log"));
    }
}
