package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.harness.CrashRound;
import sfo.it.harness.Reply;
import sfo.testing.LongTest;

/** An address change completes or rolls back, whatever fails in it. */
@Tag("I2")
@LongTest
class InterfaceChangeIT extends Scenario {
    private static final String NEW = "10.77.0.101";
    private static final String CHANGE = "group set demo --address " + NEW + "/24 -y";

    @BeforeEach
    void serveGroup() {
        reuse(simulatedHosts());
    }

    @ParameterizedTest
    @ValueSource(strings = {"undo-after-act:open.fo0", "after-act:network.interface.fo0", "after-act:open.fo0"})
    void killedAgentReturnsToTheOldAddress(String point) {
        embedded().write(point);
        crashAt(point, CrashRound.Loss.AGENT);
        a.start();
        until("only the old address is defined and served", this::hasOnlyTheOldAddress);
        assertThat(embedded().answering(NEW)).isEmpty();
        embedded().assertServes(a, point);
    }

    @Test
    void failoverAfterAPowerCutServesBothAddressesUntilTheCommandIsRepeated() {
        embedded().write("before the change");
        crashAt("after-act:open.fo0", CrashRound.Loss.APPLIANCE);
        b.sfo.whenReady("failover demo");
        assertThat(embedded().answering(NEW)).containsExactly(b);
        embedded().assertServes(b, "before the change");

        cluster.restore();
        a.sfo.must("group set demo --address " + ADDRESS + "/24 -y");
        assertThat(embedded().answering(NEW)).isEmpty();
    }

    @Test
    void failedStepRollsBack() {
        a.failStep("open-interface", "apply before fail");
        a.sfo.expect(4, CHANGE);
        assertThat(embedded().answering(NEW)).isEmpty();
        assertThat(embedded().answering()).containsExactly(a);
        until("only the old address is defined", this::hasOnlyTheOldAddress);
    }

    @Test
    void badInputAndDryRunChangeNothing() {
        assertThat(set(a, "--address " + NEW + "/24 --dry-run", 0)).contains("must reconnect to " + NEW);
        assertThat(set(a, "--address 10.88.0.100/24 -y", 2)).contains("gateway", "10.77.0.254");
        assertThat(set(a, "--address " + NEW + "/24", 2)).contains("add -y");
        assertThat(set(a, "--slot fo1 --no-gateway -y", 2)).contains("one of fo0");
        assertThat(set(a, "--lease 5 --dry-run", 2)).contains("--dry-run requires");
        assertThat(set(a, "--nic b=eth9 -y", 3)).contains("NIC-MISSING");
        assertThat(set(b, "--nic b=eth9 -y", 3)).contains("NIC-MISSING");
        assertThat(hasOnlyTheOldAddress()).isTrue();
    }

    private static String set(Node node, String options, int exit) {
        Reply reply = node.sfo.expect(exit, "group set demo " + options);
        return reply.out() + reply.err();
    }

    private void crashAt(String point, CrashRound.Loss loss) {
        a.killAgent();
        a.start("sfo.crash=" + point);
        embedded().awaitNormal();
        a.sfo.expect(6, CHANGE);
        embedded().awaitCrash(a, loss);
    }

    private boolean hasOnlyTheOldAddress() {
        return embedded().answering().equals(List.of(a))
                && cluster.nodes().stream()
                        .map(node -> node.sfo.status().group().at("/definition/interfaces/0/addresses"))
                        .allMatch(defined -> defined.toString().equals("[\"" + ADDRESS + "/24\"]"));
    }
}
