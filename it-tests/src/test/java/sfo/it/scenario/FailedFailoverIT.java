package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.harness.Pair;
import sfo.it.harness.Reply;
import sfo.it.harness.Tree;
import sfo.testing.LongTest;

/** I2: whichever step of a failover fails, the survivor is as before, and the next failover finds it so. */
@Tag("I2")
class FailedFailoverIT extends PairStories {
    private static final Set<String> ONLY_LOOK = Set.of("free-address", "answering-shares");

    /** Beside {@link DoneOrUndoneIT}, where the same steps fail on real hosts. */
    @Test
    @LongTest
    void whicheverStepFailsEverythingIsUndone() {
        List<JsonNode> steps = pair.steps(pair.b);
        assertThat(steps).hasSizeGreaterThan(5);
        pair.write("records", "acknowledged");
        pair.cutPower(pair.a);
        Tree before = pair.tree(pair.b).withoutReplicasContent();
        for (JsonNode step : steps) {
            String id = step.path("id").asText();
            String kind = step.path("resource").path("kind").asText();
            String holds = " reported an error (fault injected before apply of " + kind
                    + "), but the resource is in the expected state";
            int saidBefore = pair.b.said().split(Pattern.quote(holds), -1).length;
            pair.fault(pair.b, kind, "apply before fail");

            Reply reply = pair.b.sfo("failover", Pair.GROUP);

            assertThat(pair.hasFault(pair.b, kind)).as("%s was reached", id).isFalse();
            if (reply.exit() == 0 && ONLY_LOOK.contains(kind)) {
                // what it looks for is so after all: the host decides, not the failure
                // (of two steps of that kind, one per protocol, either)
                assertThat(pair.b.said().split(Pattern.quote(holds), -1)).hasSize(saidBefore + 1);
                pair.normal();
                pair.cutPower(pair.a);
                before = pair.tree(pair.b).withoutReplicasContent();
                continue;
            }
            assertThat(reply.exit()).as("%s: %s", id, reply).isEqualTo(4);
            assertThat(reply.out()).as(id).contains("fault injected before apply of " + kind);
            assertThat(before.differences(pair.tree(pair.b).withoutReplicasContent()))
                    .as("b, after %s failed and all was undone", id)
                    .isEmpty();
            assertThat(pair.onTheWire()).as(id).isEmpty();
            JsonNode group = pair.group(pair.b);
            assertThat(group.path("claim").path("appliance").asText()).as(id).isEqualTo("a");
            assertThat(group.path("state").asText()).as(id).isEqualTo("STANDING_BY");
        }
        pair.b.must("failover", Pair.GROUP);
        assertThat(pair.onTheWire()).containsExactly("b");
        assertThat(pair.read("records")).isEqualTo("acknowledged");
    }

    @Test
    void anInverseThatFailsAtFirstIsTriedAgain() {
        pair.cutPower(pair.a);
        Tree before = pair.tree(pair.b).withoutReplicasContent();
        pair.fault(pair.b, "nfs-server", "apply before fail");
        pair.fault(pair.b, "mounted-volume", "revert before fail");
        assertThat(pair.b.sfo("failover", Pair.GROUP).exit()).isEqualTo(4);
        assertThat(pair.hasFault(pair.b, "mounted-volume")).isFalse();
        assertThat(before.differences(pair.tree(pair.b).withoutReplicasContent()))
                .isEmpty();
    }

    /** Nothing is guessed: each item that could not be undone is named, and all else is undone. */
    @Test
    @LongTest
    void anInverseThatNeverSucceedsIsLeftToAnOperatorWithWhatItKeeps() {
        pair.write("records", "acknowledged");
        pair.cutPower(pair.a);
        pair.fault(pair.b, "nfs-server", "apply before hang-ms 2000");
        CompletableFuture<Reply> failover = pair.b.typed("failover", Pair.GROUP);
        pair.until("the volume is mounted", () -> !pair.hasFault(pair.b, "nfs-server"));
        pair.breakDown(pair.b, "mounted-volume");
        pair.fault(pair.b, "open-interface", "apply before fail");
        Reply reply = failover.join();
        assertThat(reply.exit()).as("%s", reply).isEqualTo(5);
        assertThat(reply.text()).contains("needs attention", "sfo resolve " + Pair.GROUP);
        List<String> open = new ArrayList<>();
        reply.json().path("body").path("openItems").forEach(item -> open.add(item.asText()));
        assertThat(open).hasSize(2);
        assertThat(open.get(0)).startsWith("mount ").contains("cannot read");
        assertThat(open.get(1)).isEqualTo("volume tank: left in place because another resource depends on it");
        assertThat(pair.onTheWire()).isEmpty();
        assertThat(pair.b.sfo("failover", Pair.GROUP).exit()).isEqualTo(7);

        // a boot mends it
        pair.mend(pair.b);
        pair.cutPower(pair.b);
        pair.b.start();
        pair.until("b knows the group", () -> !pair.group(pair.b).isMissingNode());
        pair.b.must("resolve", Pair.GROUP, "--reason", "booted");
        assertThat(pair.state(pair.b)).isEqualTo("STANDING_BY");
        pair.a.start();
        // what was written to a volume that was promoted, and never put back, can't be known from here
        pair.until(
                "a asks for an operator's word",
                () -> pair.group(pair.a).path("waiting").asText().contains("b has writes that a never received"));
        pair.a.must("resume", Pair.GROUP, "--reason", "no client reached b");
        assertThat(pair.onTheWire()).containsExactly("a");
        assertThat(pair.read("records")).isEqualTo("acknowledged");
        pair.a.must("undo", Pair.GROUP, "--accept-loss");
        pair.until("b has everything again", pair::isNormal);
    }

    @Test
    @LongTest
    void theOneItWasRolledBackFromServesAgainWhenItReturns() {
        pair.write("records", "acknowledged");
        pair.cutPower(pair.a);
        pair.fault(pair.b, "smb-server", "apply before fail");
        assertThat(pair.b.sfo("failover", Pair.GROUP).exit()).isEqualTo(4);
        pair.a.start();
        pair.until("a serves, confirmed by b", () -> pair.serves(pair.a));
        assertThat(pair.onTheWire()).containsExactly("a");
        assertThat(pair.read("records")).isEqualTo("acknowledged");
        pair.until("b has everything again", pair::isNormal);
    }

    /** The one step that no client waits for. */
    @Test
    @LongTest
    void autoServicesThatCannotResumeAreReportedAndUndoNothing() {
        pair.a.must("auto", "create", Pair.GROUP, "weekly", "--scrub", "--at", "@monthly");
        pair.until(
                "b would resume it",
                () -> pair.steps(pair.b).stream()
                        .anyMatch(step -> step.path("id").asText().equals("services.auto")));
        pair.cutPower(pair.a);
        pair.fault(pair.b, "auto-services", "apply before fail");
        Reply reply = pair.b.sfo("failover", Pair.GROUP);
        assertThat(reply.exit()).as("%s", reply).isZero();
        assertThat(reply.out()).contains("fault injected before apply of auto-services");
        assertThat(pair.onTheWire()).containsExactly("b");
        pair.until("it is said", () -> pair.b.sfo("status").out().contains("AUTO-NOT-RESUMED"));
        pair.b.must("auto", "disable", "weekly");
        pair.b.must("auto", "enable", "weekly");
        pair.until("it has resumed", () -> pair.b.sfo("auto", "list").out().contains("WAITING"));
        pair.normal();
        pair.a.must("auto", "destroy", "weekly", "-y");
    }

    @Test
    @LongTest
    void aStepThatHungLongerThanItMayIsUndoneToo() {
        pair.cutPower(pair.a);
        Tree before = pair.tree(pair.b).withoutReplicasContent();
        pair.fault(pair.b, "group-host", "apply before hang-ms 60000");
        Reply reply = pair.b.sfo("failover", Pair.GROUP);
        assertThat(reply.exit()).as("%s", reply).isEqualTo(4);
        assertThat(before.differences(pair.tree(pair.b).withoutReplicasContent()))
                .isEmpty();
        pair.b.must("failover", Pair.GROUP);
    }
}
