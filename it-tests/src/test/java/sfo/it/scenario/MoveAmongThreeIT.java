package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/** Moves in a group of three, including a move in which neither the source nor the destination is the home. */
@Tag("I1")
@LongTest
class MoveAmongThreeIT extends Scenario {
    @Test
    void groupMovesBetweenStandbysAndReturnsHome() {
        serve(simulatedHosts().nodes("a", "b", "c").withoutVolume());
        Node c = cluster.node("c");
        c.sfo.awaitDryRun("move demo --to b");
        c.sfo.expect(2, "move demo"); // With two standbys, the command needs --to.
        c.sfo.must("move demo --to b");
        assertThat(embedded().answering()).containsExactly(b);

        a.sfo.must("maintenance on a");
        b.sfo.must("maintenance on b");
        assertThat(embedded().answering()).containsExactly(c);

        c.sfo.must("maintenance off a");
        c.sfo.must("undo demo");
        assertThat(embedded().answering()).containsExactly(a);
        assertThat(a.sfo.status().group().at("/definition/maintenance")).hasToString("[\"b\"]");
    }
}
