package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.harness.Appliance;
import sfo.it.harness.Pair;
import sfo.it.harness.Reply;
import sfo.ops.embedded.World;
import sfo.testing.LongTest;

/** An address change completes or rolls back, whatever fails in it. */
@Tag("I2")
@LongTest
class InterfaceChangeIT extends PairStories {
    private static final String NEW = "10.77.0.101";
    private static final String[] CHANGE = {"group", "set", Pair.GROUP, "--address", NEW + "/24", "-y"};

    @ParameterizedTest
    @ValueSource(strings = {"undo-after-act:open.fo0", "after-act:network.interface.fo0", "after-act:open.fo0"})
    void killedAgentReturnsToTheOldAddress(String point) throws IOException {
        pair.write("records", point);
        crashAt(point);
        pair.a.start();
        pair.until("only the old address is defined and served", () -> isOnly(Pair.ADDRESS));
        assertThat(holders(NEW)).isEmpty();
        assertThat(pair.read("records")).isEqualTo(point);
    }

    @Test
    void failoverAfterAPowerCutServesBothAddressesUntilTheCommandIsRepeated() throws IOException {
        pair.write("records", "before the change");
        crashAt("after-act:open.fo0");
        pair.cutPower(pair.a);
        pair.until("b takes over", () -> pair.b.sfo("failover", Pair.GROUP).exit() == 0);
        assertThat(holders(NEW)).containsExactly("b");
        assertThat(pair.read("records")).isEqualTo("before the change");
        pair.normal();
        pair.a.must("group", "set", Pair.GROUP, "--address", Pair.ADDRESS + "/24", "-y");
        assertThat(holders(NEW)).isEmpty();
    }

    @Test
    void failedStepRollsBack() throws IOException {
        pair.fault(pair.a, "open-interface", "apply before fail");
        Reply reply = pair.a.sfo(CHANGE);
        assertThat(reply.exit()).as("%s", reply).isEqualTo(4);
        assertThat(holders(NEW)).isEmpty();
        assertThat(pair.onTheWire()).containsExactly("a");
        pair.until("only the old address is defined", () -> isOnly(Pair.ADDRESS));
    }

    @Test
    void badInputAndDryRunChangeNothing() throws IOException {
        assertThat(set(pair.a, "--address " + NEW + "/24 --dry-run", 0)).contains("must reconnect to " + NEW);
        assertThat(set(pair.a, "--address 10.88.0.100/24 -y", 2)).contains("gateway", "10.77.0.254");
        assertThat(set(pair.a, "--address " + NEW + "/24", 2)).contains("add -y");
        assertThat(set(pair.a, "--slot fo1 --no-gateway -y", 2)).contains("one of fo0");
        assertThat(set(pair.a, "--lease 5 --dry-run", 2)).contains("--dry-run requires");
        assertThat(set(pair.a, "--nic b=eth9 -y", 3)).contains("NIC-MISSING");
        assertThat(set(pair.b, "--nic b=eth9 -y", 3)).contains("NIC-MISSING");
        assertThat(isOnly(Pair.ADDRESS)).isTrue();
    }

    private static String set(Appliance on, String options, int exit) {
        Reply reply = on.sfo(("group set " + Pair.GROUP + " " + options).split(" ", -1));
        assertThat(reply.exit()).as("%s: %s", options, reply).isEqualTo(exit);
        return reply.out() + reply.err();
    }

    private void crashAt(String point) {
        pair.a.kill();
        pair.a.start("sfo.crash=" + point);
        pair.until("all is well", pair::isNormal);
        CompletableFuture<Reply> change = pair.a.typed(CHANGE);
        assertThat(pair.a.awaitEnd()).as(pair.a.endOfLog()).isEqualTo(137);
        pair.until("the command has ended", change::isDone);
    }

    private boolean isOnly(String address) throws IOException {
        return holders(address).equals(List.of("a"))
                && pair.all.stream()
                        .map(appliance -> pair.group(appliance).at("/definition/interfaces/0/addresses"))
                        .allMatch(defined -> defined.toString().equals("[\"" + address + "/24\"]"));
    }

    private List<String> holders(String address) throws IOException {
        return pair.world.holders(address).stream().map(World.Wire::appliance).toList();
    }
}
