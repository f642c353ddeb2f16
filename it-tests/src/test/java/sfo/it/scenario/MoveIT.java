package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.harness.Appliance;
import sfo.it.harness.Pair;
import sfo.it.harness.Reply;
import sfo.it.harness.WireWatch;

/** Planned work on a pair: moves from either side, maintenance and a new home. */
@Tag("I1")
@Tag("I4")
@Timeout(240)
class MoveIT {
    private static final String GROUP = Pair.GROUP;

    @Test
    void anAdministratorUpdatesBothAppliancesInTurn(@TempDir Path folder) {
        try (Pair pair = Pair.serving(folder);
                WireWatch watch = WireWatch.of(pair)) {
            Reply rehearsed = pair.b.must("move", GROUP, "--to", "b", "--dry-run");
            assertThat(rehearsed.json().at("/body/plan/steps")).isNotEmpty();
            assertThat(pair.onTheWire()).containsExactly("a");

            arrives(pair, pair.b, pair.b, "move", GROUP, "--to", "b", "--reason", "first move");
            assertThat(pair.a.must("history", GROUP).out()).contains("start, move", "first move");
            assertThat(pair.b.must("history", GROUP).out()).contains("move from a: first move");
            arrives(pair, pair.b, pair.a, "switchover", GROUP);

            arrives(pair, pair.a, pair.b, "maintenance", "on", "a");
            pair.cutPower(pair.a);
            pair.write("records", "while a is down");
            pair.a.start();
            pair.until(
                    "a is a standby again",
                    () -> pair.replicating(pair.a, "SECONDARY") && pair.replicating(pair.b, "PRIMARY") && pair.allUp());
            assertThat(pair.group(pair.a).path("reasons").findValuesAsText("code"))
                    .contains("IN-MAINTENANCE");
            assertThat(pair.b.sfo("check", GROUP).codes()).contains("IN-MAINTENANCE");
            for (Reply refused : List.of(
                    pair.b.sfo("undo", GROUP), pair.a.sfo("move", GROUP), pair.b.sfo("maintenance", "on", "b"))) {
                assertThat(refused.exit()).as("%s", refused).isEqualTo(3);
                assertThat(refused.codes()).containsExactly("IN-MAINTENANCE");
            }
            pair.a.must("maintenance", "off", "a");
            assertThat(pair.read("records")).isEqualTo("while a is down");
            arrives(pair, pair.b, pair.a, "undo", GROUP);

            arrives(pair, pair.a, pair.b, "move", GROUP);
            pair.a.must("adopt", GROUP);
            assertThat(pair.group(pair.a).at("/definition/home").asText()).isEqualTo("b");
            pair.until("b is the home", () -> pair.state(pair.b).equals("NORMAL"));
            assertThat(watch.worst()).isEqualTo(1);
        }
    }

    private static void arrives(Pair pair, Appliance typedOn, Appliance destination, String... command) {
        String record = "before " + command[0] + " to " + destination.name();
        pair.write("records", record);
        typedOn.must(command);
        assertThat(pair.onTheWire()).containsExactly(destination.name());
        assertThat(pair.read("records")).isEqualTo(record);
    }
}
