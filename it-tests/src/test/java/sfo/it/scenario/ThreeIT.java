package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Reply;
import sfo.it.harness.Tree;
import sfo.it.harness.WireWatch;
import sfo.testing.LongTest;

/** With three members, a failover needs a majority. */
@Tag("I1")
@LongTest
class ThreeIT extends Scenario {
    private Node c;

    @BeforeEach
    void serveGroup() {
        reuse(simulatedHosts().nodes("a", "b", "c").withoutVolume());
        c = cluster.node("c");
        c.sfo.awaitState("STANDING_BY");
        c.sfo.awaitCheck();
    }

    @RepeatedTest(3)
    void oneOfTwoConcurrentFailoversWins() {
        // Repeat until the two commands overlap. The assertions run in every round.
        while (!raceTwoFailovers()) {
            serveGroup();
        }
    }

    /** Starts failovers on b and c at once. Returns whether the losing failover began before the winner served. */
    private boolean raceTwoFailovers() {
        String reason = "race-" + System.nanoTime() + "-on-";
        a.cutPower();
        Map<Node, Tree> before = Map.of(b, embedded().tree(b), c, embedded().tree(c));
        WireWatch watch = embedded().watch();
        CompletableFuture<Reply> onB = b.sfo.begin("failover demo --reason", reason + b);
        CompletableFuture<Reply> onC = c.sfo.begin("failover demo --reason", reason + c);
        assertThat(List.of(onB.join(), onC.join()))
                .filteredOn(reply -> reply.exit() == 0)
                .hasSize(1);

        boolean bWon = onB.join().exit() == 0;
        Node winner = bWon ? b : c;
        Node loser = bWon ? c : b;
        Reply lost = (bWon ? onC : onB).join();
        boolean overlapped = lost.exit() != 3;
        if (overlapped) {
            assertThat(lost.exit()).as("%s", lost).isEqualTo(7);
            assertThat(lost.text()).contains("another claim came first", "-" + winner);
        } else {
            assertThat(lost.codes()).as("%s", lost).containsAnyOf("PEER-ALIVE", "ADDRESS-ANSWERS");
        }
        watch.assertOneAtATime(winner);
        assertThat(embedded().answering()).containsExactly(winner);
        Objects.requireNonNull(before.get(loser)).assertUnchangedIn(embedded().tree(loser));
        loser.sfo.awaitClaim(winner.sfo.status().claim());
        assertThat(winner.sfo.status().state()).isEqualTo("FAILED_OVER");
        assertThat(loser.sfo.status().state()).isEqualTo("STANDING_BY");
        assertThat(winner.sfo.history().toString()).contains(reason + winner);
        assertThat(loser.sfo.history().toString()).doesNotContain(reason + loser);
        return overlapped;
    }

    @Test
    void loneMemberNeedsAnOverride() {
        c.cutPower();
        a.cutPower();
        Tree before = embedded().tree(b);
        JsonNode claim = b.sfo.status().claim();
        assertThat(assertNoMajority().json().at("/reasons/0/text").asText())
                .contains("1 of 3 voters acknowledged", "2 are required");
        before.assertUnchangedIn(embedded().tree(b));
        assertThat(b.sfo.status().claim()).isEqualTo(claim);

        String reason = "the rack of a and c burnt down";
        b.sfo.must("failover demo --override", reason);
        WireWatch watch = embedded().watch();
        assertThat(b.sfo.history().toString()).contains("override: " + reason);
        assertThat(findingsOfB()).contains(reason);

        cluster.start();
        cluster.nodes().forEach(node -> node.sfo.awaitClaim(b.sfo.status().claim()));
        assertThat(a.sfo.status().state()).isEqualTo("STANDING_BY");
        watch.assertUninterrupted(b);
        assertThat(findingsOfB()).contains(reason);
        b.sfo.must("resolve demo --reason", "a and c are back");
        assertThat(findingsOfB()).doesNotContain(reason);
    }

    private String findingsOfB() {
        return b.sfo.status().group().path("reasons").toString();
    }

    private Reply assertNoMajority() {
        Reply reply = b.sfo.expect(3, "failover demo");
        assertThat(reply.codes()).containsExactly("NO-MAJORITY");
        assertThat(embedded().answering()).isEmpty();
        return reply;
    }

    /** Restarted agents must work although Akka does not let them rejoin its cluster while a member is unreachable. */
    @Test
    void agentsRestartWhileAThirdMemberIsDown() {
        c.cutPower();
        WireWatch watch = embedded().watch();
        b.stopAgent();
        b.start();
        b.sfo.awaitCheck(check -> check.blockers().equals(List.of("NO-MAJORITY")));
        a.sfo.awaitCheck(check -> !check.out().contains("b is not responding"));
        a.stopAgent();
        a.start();
        a.sfo.awaitServing();
        watch.assertUninterrupted(a);
        cluster.start();
    }

    /** A member that has lost its journal must abstain, because it may have forgotten an earlier vote. */
    @Test
    void memberThatLostItsJournalVotesOnlyAfterResolve() {
        a.cutPower();
        c.stopAgent();
        c.output("find", c.data() + "/journal", "-type", "f", "-delete");
        c.start();
        c.sfo.awaitWaiting("permanently lost, run: sfo resolve demo");
        assertNoMajority();

        c.sfo.must("resolve demo --reason", "a is gone for good");
        b.sfo.must("failover demo");
        assertThat(embedded().answering()).containsExactly(b);
    }

    @Test
    void agentThatRestartedDuringTheOutageVotes() {
        a.cutPower();
        c.stopAgent();
        assertNoMajority();
        c.start();
        c.sfo.awaitState("STANDING_BY");
        b.sfo.whenReady("failover demo");
        assertThat(embedded().answering()).containsExactly(b);
        c.sfo.awaitClaim(b.sfo.status().claim());

        cluster.start();
        b.cutPower();
        c.sfo.must("failover demo");
        assertThat(embedded().answering()).containsExactly(c);
    }
}
