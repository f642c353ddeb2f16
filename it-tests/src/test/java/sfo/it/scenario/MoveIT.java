package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.harness.WireWatch;
import sfo.testing.LongTest;

/** Planned work on a pair: moves from either side, maintenance and a new home. */
@Tag("I1")
@Tag("I4")
@LongTest
class MoveIT extends Scenario {
    @Test
    void administratorUpdatesBothAppliancesInTurn() {
        serve(simulatedHosts());
        embedded().awaitNormal();
        WireWatch watch = embedded().watch();
        assertThat(b.sfo.must("move demo --to b --dry-run").json().at("/body/plan/steps"))
                .isNotEmpty();
        assertThat(embedded().answering()).containsExactly(a);

        assertMovesTo(b, () -> b.sfo.must("move demo --to b --reason", "first move"));
        assertThat(a.sfo.history().toString()).contains("first move (to b)");
        assertThat(b.sfo.text("history demo")).contains("first move");
        assertMovesTo(a, () -> b.sfo.must("switchover demo"));

        assertMovesTo(b, () -> a.sfo.must("maintenance on a"));
        a.cutPower();
        embedded().write("while a is down");
        cluster.start();
        cluster.awaitMirrors(b, a);
        assertThat(a.sfo.status().codes()).contains("IN-MAINTENANCE");
        assertThat(b.sfo.check().codes()).contains("IN-MAINTENANCE");
        assertThat(b.sfo.expect(3, "undo demo").codes()).containsExactly("IN-MAINTENANCE");
        assertThat(a.sfo.expect(3, "move demo").codes()).containsExactly("IN-MAINTENANCE");
        assertThat(b.sfo.expect(3, "maintenance on b").codes()).containsExactly("IN-MAINTENANCE");
        a.sfo.must("maintenance off a");
        embedded().assertServes(b, "while a is down");
        assertMovesTo(a, () -> b.sfo.must("undo demo"));

        assertMovesTo(b, () -> a.sfo.must("move demo"));
        a.sfo.must("adopt demo");
        assertThat(a.sfo.status().group().at("/definition/home").asText()).isEqualTo("b");
        b.sfo.awaitState("NORMAL");
        watch.assertOneAtATime(a, b);
    }

    private void assertMovesTo(Node destination, Runnable command) {
        String record = "before the move to " + destination;
        embedded().write(record);
        command.run();
        embedded().assertServes(destination, record);
    }
}
