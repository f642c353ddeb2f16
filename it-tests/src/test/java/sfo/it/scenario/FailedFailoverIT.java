package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.it.harness.Reply;
import sfo.it.harness.Tree;
import sfo.testing.LongTest;

/** Whichever step of a failover fails, the survivor is restored. {@link DoneOrUndoneIT} covers real hosts. */
@Tag("I2")
@LongTest
class FailedFailoverIT extends Scenario {
    /** These steps only verify. They succeed despite an error if the host is in the expected state. */
    private static final Set<String> VERIFICATIONS = Set.of("free-address", "answering-shares");

    @BeforeEach
    void serveGroup() {
        reuse(simulatedHosts());
        embedded().write("acknowledged");
    }

    @Test
    void failureOfAnyStepIsRolledBack() {
        List<JsonNode> steps = b.sfo.plan();
        assertThat(steps).hasSizeGreaterThan(5);
        a.cutPower();
        for (JsonNode step : steps) {
            String kind = step.at("/resource/kind").asText();
            String error = "fault injected before apply of " + kind;
            Tree before = embedded().tree(b);
            int logged = b.log().length();
            b.failStep(kind, "apply before fail");
            Reply reply = b.sfo.attempt("failover demo");
            assertThat(b.hasStepFault(kind)).as("%s was reached", kind).isFalse();
            if (reply.exit() == 0 && VERIFICATIONS.contains(kind)) {
                assertThat(b.log().substring(logged))
                        .containsOnlyOnce(
                                " reported an error (" + error + "), but the resource is in the expected state");
                cluster.restore();
                a.cutPower();
            } else {
                assertThat(reply.exit()).as("%s: %s", kind, reply).isEqualTo(4);
                assertThat(reply.out()).contains(error);
                assertRestored(before);
            }
        }
        b.sfo.must("failover demo");
        embedded().assertServes(b, "acknowledged");
    }

    private void assertRestored(Tree before) {
        before.assertRolledBackIn(embedded().tree(b));
        assertThat(embedded().answering()).isEmpty();
        assertThat(b.sfo.status().claimant()).isEqualTo("a");
        assertThat(b.sfo.status().state()).isEqualTo("STANDING_BY");
    }

    private void assertFailoverRollsBack() {
        a.cutPower();
        Tree before = embedded().tree(b);
        b.sfo.expect(4, "failover demo");
        assertRestored(before);
    }

    @Test
    void failedInverseIsRetriedAndTheOwnerServesWhenItReturns() {
        b.failStep("nfs-server", "apply before fail");
        b.failStep("mounted-volume", "revert before fail");
        assertFailoverRollsBack();
        assertThat(b.hasStepFault("mounted-volume")).isFalse();

        a.start();
        a.sfo.awaitServing();
        embedded().assertServes(a, "acknowledged");
        embedded().awaitNormal();
    }

    @Test
    void stepThatTimesOutIsRolledBack() {
        b.failStep("group-host", "apply before hang-ms 60000");
        assertFailoverRollsBack();
        b.sfo.must("failover demo");
    }

    @Test
    void inverseThatKeepsFailingIsLeftToTheOperator() {
        a.cutPower();
        b.failStep("nfs-server", "apply before hang-ms 2000");
        b.failStep("open-interface", "apply before fail");
        CompletableFuture<Reply> failover = b.sfo.begin("failover demo");
        until("the volume is mounted", () -> !b.hasStepFault("nfs-server"));
        b.failEveryStep("mounted-volume");

        Reply reply = failover.join();
        assertThat(reply.exit()).as("%s", reply).isEqualTo(5);
        assertThat(reply.text()).contains("needs attention", "sfo resolve demo");
        JsonNode open = reply.json().at("/body/openItems");
        assertThat(open).hasSize(2);
        assertThat(open.path(0).asText()).startsWith("mount ").contains("cannot read");
        assertThat(open.path(1).asText())
                .isEqualTo("volume tank: left in place because another resource depends on it");
        assertThat(embedded().answering()).isEmpty();
        b.sfo.expect(7, "failover demo");

        b.clearStepFaults();
        b.cutPower();
        b.start();
        b.sfo.await("the group is loaded", Status::knowsGroup);
        b.sfo.must("resolve demo --reason rebooted");
        assertThat(b.sfo.status().state()).isEqualTo("STANDING_BY");

        // The volume on b was never demoted, so it may have been written to.
        a.start();
        a.sfo.awaitWaiting("b has writes that a never received");
        a.sfo.must("resume demo --reason", "no client reached b");
        embedded().assertServes(a, "acknowledged");
        a.sfo.must("undo demo --accept-loss");
        embedded().awaitNormal();
    }

    @Test
    void autoServicesThatCannotResumeDoNotCauseARollback() {
        a.sfo.must("auto create demo weekly --scrub --at @monthly");
        until("b would resume the service", () -> b.sfo.plan().toString().contains("services.auto"));
        a.cutPower();
        b.failStep("auto-services", "apply before fail");
        Reply reply = b.sfo.attempt("failover demo");
        assertThat(reply.exit()).as("%s", reply).isZero();
        assertThat(reply.out()).contains("fault injected before apply of auto-services");
        embedded().assertServes(b, "acknowledged");
        b.sfo.awaitReason("AUTO-NOT-RESUMED");

        b.sfo.must("auto disable weekly");
        b.sfo.must("auto enable weekly");
        until("the service has resumed", () -> b.sfo.must("auto list").out().contains("WAITING"));
        cluster.restore();
        a.sfo.must("auto destroy weekly -y");
    }
}
