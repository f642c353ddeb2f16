package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.harness.Appliance;
import sfo.it.harness.Pair;
import sfo.testing.LongTest;

/** Moves in a larger group, where neither side need be the home. */
@Tag("I1")
@Timeout(240)
@LongTest
class MoveAmongThreeIT {
    private static final String GROUP = Pair.GROUP;

    @Test
    void aGroupMovesBetweenStandbysAndReturnsHome(@TempDir Path folder) {
        try (Pair three = Pair.off(folder, "a", "b", "c")) {
            Appliance c = three.appliance("c");
            three.all.forEach(Appliance::start);
            three.createEmptyGroup();
            three.until(
                    "b could receive the group",
                    () -> c.sfo("move", GROUP, "--to", "b", "--dry-run").exit() == 0);
            assertThat(c.sfo("move", GROUP).exit()).as("two standbys").isEqualTo(2);

            c.must("move", GROUP, "--to", "b");
            assertThat(three.onTheWire()).containsExactly("b");
            three.a.must("maintenance", "on", "a");
            three.b.must("maintenance", "on", "b");
            assertThat(three.onTheWire()).containsExactly("c");

            c.must("maintenance", "off", "a");
            c.must("undo", GROUP);
            assertThat(three.onTheWire()).containsExactly("a");
            assertThat(three.group(three.a).at("/definition/maintenance").toString())
                    .isEqualTo("[\"b\"]");
        }
    }
}
