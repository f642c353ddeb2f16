package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.EmbeddedCluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;

/** The scenario that every build runs. */
@Tag("I4")
class FailoverSmokeIT extends Scenario {
    @Test
    void noWriteIsLostInAFailoverAnUndoAndAMove() {
        serve(anyCluster().beforeStart(EmbeddedCluster::useOneAddress));
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrite();

        cluster.failOverTo(b);
        assertActive(b, writer);

        cluster.failBack(b);
        assertActive(a, writer);
        b.sfo.awaitClaim(a.sfo.status().claim());
        b.sfo.awaitState("STANDING_BY");

        a.sfo.whenReady("move demo --to b");
        assertActive(b, writer);
        writer.assertNothingLost();
    }

    private void assertActive(Node active, RunningClient writer) {
        assertThat(cluster.members())
                .filteredOn(member -> member.sfo.status().serves())
                .containsExactly(active);
        writer.awaitWrite();
    }
}
