package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.it.harness.Appliance;
import sfo.it.harness.CrashRound;
import sfo.it.harness.Pair;
import sfo.it.harness.Reply;
import sfo.it.harness.WireWatch;
import sfo.testing.LongTest;

/** A move completes or rolls back, whichever side fails, and an appliance in maintenance still takes a failover. */
@Tag("I1")
@Tag("I2")
@Tag("I4")
@LongTest
class MoveFaultsIT extends PairStories {
    private static final String GROUP = Pair.GROUP;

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
    void aCrashOfEitherSideLeavesOneApplianceServingEveryWrite(
            String from, String victimName, CrashRound.Loss loss, String point) {
        Appliance source = pair.appliance(from);
        Appliance destination = pair.other(source);
        Appliance victim = pair.appliance(victimName);
        if (source == pair.b) {
            pair.a.must("move", GROUP);
        }
        victim.kill();
        victim.start("sfo.crash=" + point);
        awaitMovable(source);
        pair.write("records", point);
        try (WireWatch watch = WireWatch.of(pair)) {
            CompletableFuture<Reply> move = destination.typed("move", GROUP);
            assertThat(victim.awaitEnd()).as(victim.endOfLog()).isEqualTo(137);
            if (loss == CrashRound.Loss.APPLIANCE) {
                pair.cutPower(victim);
            }
            victim.start();
            pair.until("the command has ended", move::isDone);
            pair.until("one serves, the other stands by", pair::isSettled);
            assertThat(pair.read("records")).isEqualTo(point);
            Appliance active = pair.serves(pair.a) ? pair.a : pair.b;
            awaitMovable(active);
            active.must("move", GROUP);
            assertThat(pair.onTheWire()).containsExactly(pair.other(active).name());
            assertThat(watch.worst()).isEqualTo(1);
        }
        assertThat(pair.read("records")).isEqualTo(point);
    }

    private void awaitMovable(Appliance active) {
        pair.until(
                "a move would start at once",
                () -> pair.replicating(active, "PRIMARY")
                        && pair.replicating(pair.other(active), "SECONDARY")
                        && pair.allUp()
                        && pair.other(active).sfo("move", GROUP, "--dry-run").exit() == 0);
    }

    @Test
    void aReceivedGroupIsServedAgainIfItCannotMoveOn() {
        pair.a.must("move", GROUP);
        pair.fault(pair.b, "primary-volume", "revert fail\n".repeat(3));
        rollsBackToB("failed to stop resources");
        pair.fault(pair.a, "mounted-volume", "apply before fail");
        rollsBackToB("the move failed");
        awaitMovable(pair.b);
        pair.b.must("undo", GROUP);
        assertThat(pair.read("records")).isEqualTo("the move failed");
    }

    private void rollsBackToB(String text) {
        awaitMovable(pair.b);
        Reply reply = pair.a.sfo("move", GROUP);
        assertThat(reply.exit()).as("%s", reply).isEqualTo(4);
        assertThat(reply.text()).contains(text);
        assertThat(pair.onTheWire()).containsExactly("b");
        pair.write("records", text);
    }

    @Test
    void anIncompleteMaintenanceIsRepeatedAndAFailoverOverridesIt() {
        pair.fault(pair.b, "mounted-volume", "apply before fail");
        Reply incomplete = pair.b.sfo("maintenance", "on", "a");
        assertThat(incomplete.exit()).as("%s", incomplete).isEqualTo(5);
        assertThat(incomplete.text()).contains("do not shut it down");
        awaitMovable(pair.a);
        pair.b.must("maintenance", "on", "a");
        pair.write("records", "on b");
        pair.until("a could take over", () -> pair.a.sfo("check", GROUP).exit() == 0);

        pair.cutPower(pair.b);
        assertThat(pair.a.must("failover", GROUP).codes()).contains("IN-MAINTENANCE");
        assertThat(pair.read("records")).isEqualTo("on b");
        pair.a.must("maintenance", "off", "a");
    }
}
