package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.it.cluster.Wait;
import sfo.it.harness.Reply;
import sfo.it.harness.Tree;
import sfo.it.harness.WireWatch;
import sfo.testing.LongTest;

/** Agents and appliances restart in any order. After a boot, an appliance serves only once its claim is confirmed. */
@Tag("I5")
@Tag("I7")
@LongTest
class RebootsIT extends Scenario {
    private static final String RESUME = "sfo resume demo";

    private final String onA = "written on a at " + System.nanoTime();
    private final String onB = "written on b at " + System.nanoTime();

    @BeforeEach
    void serveGroup() {
        reuse(simulatedHosts());
        embedded().write(onA);
    }

    private static void reboot(Node node) {
        node.cutPower();
        node.start();
    }

    private void failOverAndWrite() {
        embedded().failOver();
        embedded().write(onB);
    }

    private CompletableFuture<Reply> beginSlowFailover() {
        b.failStep("group-host", "apply before hang-ms 6000");
        CompletableFuture<Reply> failover = b.sfo.begin("failover demo");
        until("the step hangs", () -> !b.hasStepFault("group-host"));
        return failover;
    }

    private void assertHomeStandsBy() {
        cluster.awaitMirrors(b, a);
        assertThat(a.sfo.status().state()).isEqualTo("STANDING_BY");
        assertThat(cluster.active()).contains(b);
        embedded().assertServes(b, onB);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b"})
    void killingOrStoppingAgentsDoesNotInterruptService(String name) {
        Node first = cluster.node(name);
        WireWatch watch = embedded().watch();
        first.killAgent();
        cluster.peerOf(first).killAgent();
        embedded().write("while no agent runs");
        first.start();
        first.sfo.await("the agent answers alone", Status::knowsGroup);
        cluster.start();
        embedded().awaitNormal();

        first.stopAgent();
        embedded().write("while one agent is stopped");
        first.start();
        embedded().awaitNormal();
        watch.assertUninterrupted(a);
    }

    @Test
    void failoverCompletesOrRollsBackAfterItsAgentWasStopped() {
        a.cutPower();
        Tree before = embedded().tree(b);
        CompletableFuture<Reply> failover = beginSlowFailover();
        b.stopAgent();
        assertThat(failover.join().exit()).as("%s", failover.join()).isEqualTo(6);
        assertThat(embedded().answering()).isEmpty();

        b.start();
        Status ended =
                b.sfo.await("the saga has ended", status -> status.state().matches("FAILED_OVER|STANDING_BY"));
        if (ended.state().equals("STANDING_BY")) {
            before.assertRolledBackIn(embedded().tree(b));
            b.sfo.must("failover demo");
        }
        embedded().assertServes(b, onA);
    }

    @Test
    void survivorTakesOverAfterItsOwnReboot() {
        a.cutPower();
        reboot(b);
        b.sfo.awaitState("STANDING_BY");
        assertThat(embedded().answering()).isEmpty();
        Reply reply = b.sfo.run("failover demo");
        if (reply.exit() != 0) {
            // The refusal is valid: appliance a could have continued standalone while b rebooted.
            assertThat(reply.codes()).containsExactly("MIRROR-BEHIND");
            b.sfo.must("failover demo --accept-loss");
        }
        embedded().assertServes(b, onA);
    }

    @Test
    void formerOwnerRejoinsAndStandsBy() {
        failOverAndWrite();
        WireWatch watch = embedded().watch();
        a.start();
        Wait.until(
                "a has replaced its former incarnation",
                Duration.ofSeconds(30),
                cluster::nodes,
                nodes -> nodes.stream().allMatch(node -> node.sfo.status().membersUp() == 2));
        assertHomeStandsBy();
        assertThat(b.sfo.status().state()).isEqualTo("FAILED_OVER");
        watch.assertUninterrupted(b);
    }

    @Test
    void ownerThatBootsAloneWaitsForResume() {
        b.cutPower();
        reboot(a);
        a.sfo.awaitWaiting(RESUME);
        assertThat(embedded().answering()).isEmpty();
        a.sfo.expect(3, "undo demo");

        a.sfo.must("resume demo --reason", "b is off for repair");
        embedded().assertServes(a, onA);
        a.sfo.expect(3, "resume demo");
        assertThat(a.sfo.status().waiting()).isEmpty();
    }

    @Test
    void ownerThatBootsIsConfirmedByItsPeer() {
        reboot(a);
        a.sfo.awaitServing();
        embedded().assertServes(a, onA);
        assertThat(a.sfo.history().toString()).contains("b confirmed the claim");
    }

    @Test
    void ownerServesAgainAfterBothLostPower() {
        a.cutPower();
        reboot(b);
        b.sfo.awaitState("STANDING_BY");
        assertThat(embedded().answering()).isEmpty();
        a.start();
        a.sfo.awaitServing();
        embedded().assertServes(a, onA);
    }

    @Test
    void homeThatLostItsJournalLearnsTheGroupAgain() {
        failOverAndWrite();
        a.output("find", a.data() + "/journal", "-type", "f", "-delete");
        cluster.network().partition(a, b);
        a.start();
        a.sfo.await("the agent answers", Status::answers);
        assertThat(a.sfo.text("status")).contains("Waiting for b to respond");

        cluster.network().heal();
        a.sfo.await(
                "b has responded",
                status -> status.knowsGroup() && status.waiting().isEmpty());
        assertHomeStandsBy();
        assertThat(a.log()).contains("a does not vote in group demo");
        cluster.failBack(b);
        embedded().assertServes(a, onB);
    }

    @Test
    void homeWithAJournalFromBeforeTheFailoverStandsBy() {
        a.killAgent();
        a.sh("cd " + a.home() + "; cp -a data/journal old-journal");
        cluster.restore();
        failOverAndWrite();
        a.sh("cd " + a.home() + "; rm -r data/journal; mv old-journal data/journal");

        WireWatch watch = embedded().watch();
        a.start();
        assertHomeStandsBy();
        watch.assertOneAtATime(b);
        cluster.failBack(b);
        embedded().assertServes(a, onB);
    }

    @Test
    void onlyOneServesIfTheOwnerReturnsDuringTheFailover() {
        a.cutPower();
        CompletableFuture<Reply> failover = beginSlowFailover();
        WireWatch watch = embedded().watch();
        a.start();
        Node expected = failover.join().exit() == 0 ? b : a;
        embedded().awaitSettled();
        watch.assertOneAtATime(a, b);
        embedded().assertServes(expected, onA);
    }

    @Test
    void formerOwnerThatCannotReachItsPeerKeepsWaiting() {
        failOverAndWrite();
        cluster.network().partition(a, b);
        a.start();
        a.sfo.awaitWaiting(RESUME);
        embedded().assertServes(b, onB);

        b.cutPower();
        cluster.network().heal();
        assertThat(a.sfo.status().waiting()).contains(RESUME);
        assertThat(embedded().answering()).isEmpty();
        b.start();
        b.sfo.awaitServing();
        embedded().assertServes(b, onB);
        assertThat(a.sfo.status().serves()).isFalse();
    }
}
