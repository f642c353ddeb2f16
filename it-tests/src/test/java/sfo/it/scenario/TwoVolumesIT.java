package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Sfo;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** A group with two volumes, of which one cannot be mirrored any more. */
@LongTest
class TwoVolumesIT extends LabStories {
    private static final String BREAK = "add table inet broken; "
            + "add chain inet broken out { type filter hook output priority -1; }; "
            + "add rule inet broken out tcp dport 10810 reject with tcp reset";

    @Test
    void whatASurvivorHasOfThemIsOfOneInstantUntilBothCanBeBroughtUpToDate() throws Exception {
        onA("cdp create demo/log --size 96M");
        awaitMirrors("a", "b");
        inside("a", "nft", BREAK);
        tankWaitsForLog();
        sfo.await(
                "a",
                "tank goes on without log",
                LIMIT,
                s -> Sfo.group(s).path("mirrors").toString().contains("REPLICATING"));
        inside("a", "nft", "delete table inet broken");
        awaitMirrors("a", "b");

        inside("a", "nft", BREAK);
        tankWaitsForLog();
        lab.cutPower("a");
        Exec.Output refused = failover();
        assertThat(refused.exit()).as("%s", refused).isEqualTo(3);
        assertThat(refused.out() + refused.err()).contains("MIRROR-BEHIND").doesNotContain("REPLICAS-APART");
        mustFailover("--accept-loss");
    }

    private void tankWaitsForLog() throws IOException {
        sfo.await(
                "a",
                "tank waits for log",
                LIMIT,
                s -> s.toString().contains("volume tank is waiting up to 60 s for volume log"));
    }
}
