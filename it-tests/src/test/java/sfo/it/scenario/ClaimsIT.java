package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.harness.WireWatch;
import sfo.testing.LongTest;

/** Tests members that have missed a claim, and conflicting claims made by two operators. */
@Tag("I1")
@Tag("I7")
@LongTest
class ClaimsIT extends Scenario {
    @Test
    void operatorResolvesTwoClaimsOfOneGeneration() {
        serve(simulatedHosts().group("--lease 5"));
        embedded().write("on both");
        cluster.network().partition(a, b);
        b.sfo.whenReady("failover demo --accept-loss");
        embedded().write("on b");
        a.cutPower();
        a.start();
        a.sfo.await("the claim is unconfirmed", status -> !status.waiting().isEmpty());
        a.sfo.must("resume demo --reason", "b is off, I think");
        assertThat(a.sfo.status().generation()).isEqualTo(b.sfo.status().generation());

        cluster.network().heal();
        cluster.nodes().forEach(node -> node.sfo.awaitWaiting("should be active, run: sfo resolve demo"));
        Wait.until("both leases have expired", embedded()::answering, List::isEmpty);
        assertThat(cluster.nodes())
                .as("neither has released the group")
                .allMatch(node -> node.sfo.status().serves());

        b.sfo.must("resolve demo --reason", "b has the data");
        a.sfo.await("the group is released", status -> !status.serves());
        Wait.until("b answers", embedded()::answering, List.of(b)::equals);
        embedded().assertServes(b, "on b");
    }

    @Test
    void twoOfFiveThatMissedAClaimDoNotServeUnderTheOlderOne() {
        serve(simulatedHosts().nodes("a", "b", "c", "d", "e").withoutVolume());
        Node c = cluster.node("c");
        Node d = cluster.node("d");
        Node e = cluster.node("e");
        e.sfo.awaitState("STANDING_BY");
        e.killAgent();
        embedded().failOver();
        JsonNode latest = b.sfo.status().claim();
        d.sfo.awaitClaim(latest);
        d.sfo.awaitCheck(check -> !check.codes().contains("NO-BACKUP"));

        b.cutPower();
        c.killAgent();
        d.killAgent();
        WireWatch watch = embedded().watch();
        a.start();
        e.start();
        e.sfo.awaitState("STANDING_BY");
        assertThat(a.sfo.await(
                                "the claim is unconfirmed",
                                status -> !status.waiting().isEmpty())
                        .claim())
                .isNotEqualTo(latest);
        e.sfo.expect(3, "failover demo --from a");
        d.start();
        a.sfo.awaitClaim(latest);
        e.sfo.awaitClaim(latest);
        watch.assertSilent();

        // Appliances a and e can vote but cannot take over, because they have no config backup of the group as b served
        // it.
        e.sfo.refused("NO-BACKUP", "failover demo");
        d.sfo.whenReady("failover demo");
        assertThat(embedded().answering()).containsExactly(d);
        b.start();
        c.start();
        cluster.nodes().forEach(node -> node.sfo.awaitClaim(d.sfo.status().claim()));
        assertThat(embedded().answering()).containsExactly(d);
    }
}
