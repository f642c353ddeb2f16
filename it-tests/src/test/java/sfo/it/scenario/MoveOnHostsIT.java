package sfo.it.scenario;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/** With real mirrors and servers, a group moves back and forth under a writing client. */
@Tag("I4")
@LongTest
class MoveOnHostsIT extends Scenario {
    @Test
    void noWriteIsLostInMovesFromEitherSide() {
        serve(realServers());
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrites(50);

        b.sfo.whenReady("move demo --to b");
        writer.awaitWrites(20);
        b.sfo.must("move demo --to a");
        writer.awaitWrites(20);
        a.sfo.must("maintenance on a");
        writer.awaitWrites(20);
        b.sfo.refused("IN-MAINTENANCE", "undo demo");
        a.sfo.must("maintenance off a");
        b.sfo.must("undo demo");
        writer.awaitWrites(20);

        cluster.awaitMirrors(a, b);
        writer.assertNothingLost();
    }
}
