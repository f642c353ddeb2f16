package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.harness.CrashRound;
import sfo.it.harness.Reply;
import sfo.it.harness.WireWatch;
import sfo.testing.LongTest;

/**
 * A move completes or rolls back, whichever appliance fails. An appliance in maintenance can still take over in a
 * failover.
 */
@Tag("I1")
@Tag("I2")
@Tag("I4")
@LongTest
class MoveFaultsIT extends Scenario {
    @BeforeEach
    void serveGroup() {
        reuse(simulatedHosts());
        awaitMovable(a);
    }

    /** The move starts at the home, or on a member that itself received the group in a move. */
    @ParameterizedTest(name = "from {0}: {1} loses its {2} at {3}")
    @CsvSource({
        "a, a, AGENT, undo-after-act:storage.mount.tank",
        "b, b, APPLIANCE, undo-after-intent:storage.primary.tank",
        "a, b, APPLIANCE, after-act:storage.mirror.tank",
        "b, a, AGENT, after-act:open.fo0",
        "a, b, APPLIANCE, after-act:open.fo0",
        "b, b, AGENT, undo-after-success:storage.primary.tank"
    })
    void crashOfEitherSideLeavesOneApplianceServingEveryWrite(
            String from, String victimName, CrashRound.Loss loss, String point) {
        Node source = cluster.node(from);
        Node victim = cluster.node(victimName);
        if (source.equals(b)) {
            a.sfo.must("move demo");
        }
        victim.killAgent();
        victim.start("sfo.crash=" + point);
        awaitMovable(source);
        String record = loss + " " + point;
        embedded().write(record);

        WireWatch watch = embedded().watch();
        CompletableFuture<Reply> move = cluster.peerOf(source).sfo.begin("move demo");
        embedded().awaitCrash(victim, loss);
        victim.start();
        until("the command has ended", move::isDone);
        Node active = embedded().awaitSettled();
        embedded().assertServes(active, record);

        awaitMovable(active);
        active.sfo.must("move demo");
        embedded().assertServes(cluster.peerOf(active), record);
        watch.assertOneAtATime(a, b);
    }

    private void awaitMovable(Node active) {
        cluster.awaitAllUp();
        cluster.awaitMirrors(active, cluster.peerOf(active));
        cluster.peerOf(active).sfo.awaitDryRun("move demo");
    }

    @Test
    void receivedGroupIsServedAgainIfItCannotMoveOn() {
        a.sfo.must("move demo");
        b.failStep("primary-volume", "revert fail\n".repeat(3));
        assertRollsBackToB("failed to stop resources");
        a.failStep("mounted-volume", "apply before fail");
        assertRollsBackToB("the move failed");
        cluster.failBack(b);
        embedded().assertServes(a, "the move failed");
    }

    private void assertRollsBackToB(String text) {
        awaitMovable(b);
        assertThat(a.sfo.expect(4, "move demo").text()).contains(text);
        embedded().write(text);
        embedded().assertServes(b, text);
    }

    @Test
    void incompleteMaintenanceIsRepeatedAndAFailoverOverridesIt() {
        cluster.expectRollbacks();
        b.failStep("mounted-volume", "apply before fail");
        assertThat(b.sfo.expect(5, "maintenance on a").text()).contains("do not shut it down");
        awaitMovable(a);
        b.sfo.must("maintenance on a");
        embedded().write("on b");

        a.sfo.awaitCheck();
        b.cutPower();
        assertThat(a.sfo.must("failover demo").codes()).contains("IN-MAINTENANCE");
        embedded().assertServes(a, "on b");
        a.sfo.must("maintenance off a");
        cluster.restore(); // Restore now, so that the rollback on b is not blamed on the next scenario.
    }
}
