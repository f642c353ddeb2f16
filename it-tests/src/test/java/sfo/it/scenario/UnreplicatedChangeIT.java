package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/** A change of the definition survives a failover, or its command and the returning appliance say that it has not. */
@LongTest
class UnreplicatedChangeIT extends Scenario {
    private static final String WARNING = "CHANGE-NOT-REPLICATED";

    @Test
    void aChangeWithoutAWarningSurvives() {
        serve(simulatedHosts());

        assertThat(a.sfo.must("share set demo s --read-only").codes()).doesNotContain(WARNING);
        cluster.failOverTo(b);

        assertThat(b.sfo.status().group().at("/definition/shares").findValuesAsText("readOnly"))
                .contains("true");
    }

    @Test
    void aChangeThatOnlyOneApplianceHasIsReportedTwice() {
        serve(simulatedHosts());
        b.killAgent();

        for (String change : List.of(
                "share set demo s --read-only",
                "share destroy demo n --nfs -y",
                "group set demo --durability relaxed -y",
                "maintenance on b -y",
                "maintenance off b -y")) {
            assertThat(a.sfo.must(change).codes()).as(change).contains(WARNING);
        }
        a.cutPower();
        b.start();
        b.sfo.whenReady("failover demo -y --accept-loss");
        a.start();

        a.sfo.awaitReason("CHANGE-OVERRULED");
        a.sfo.awaitState("STANDING_BY");
        a.sfo.must("resolve demo -y");
        assertThat(a.sfo.status().codes()).doesNotContain("CHANGE-OVERRULED");
    }
}
