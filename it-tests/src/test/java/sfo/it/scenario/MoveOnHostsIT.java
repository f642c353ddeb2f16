package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Workload;
import sfo.testing.LongTest;

/** With real mirrors and servers, a group moves back and forth under a writing client. */
@Tag("I4")
@LongTest
class MoveOnHostsIT extends LabStories {
    @Test
    void noWriteIsLostInMovesFromEitherSide() throws Exception {
        Workload client = client("records");
        awaitMore(client, 50);
        sfo.awaitDone("b", LIMIT, "move", Lab.GROUP, "--dry-run");

        sfo.must("b", "move", Lab.GROUP, "--to", "b");
        awaitMore(client, 20);
        sfo.must("b", "move", Lab.GROUP, "--to", "a");
        awaitMore(client, 20);
        sfo.must("a", "maintenance", "on", "a");
        awaitMore(client, 20);
        assertThat(type("b", "undo", Lab.GROUP).ok()).isFalse();
        sfo.must("a", "maintenance", "off", "a");
        sfo.must("b", "undo", Lab.GROUP);
        awaitMore(client, 20);

        awaitMirrors("a", "b");
        assertNothingLost(client);
    }
}
