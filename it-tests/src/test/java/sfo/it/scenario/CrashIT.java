package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterPool;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.EmbeddedCluster;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.Operator;
import sfo.it.cluster.Wait;
import sfo.it.harness.CrashRound;
import sfo.it.harness.Tree;
import sfo.testing.LongTest;

/**
 * Agents crash at the points of a {@link CrashRound}. Each time, the next agent completes the operation or rolls it back.
 * The group has a lease, and a resource of every kind.
 */
@Tag("I1")
@Tag("I2")
@Tag("I3")
@Tag("I4")
@LongTest
@Timeout(1800)
@Isolated("starts agents all the time, which delays the heartbeats of other scenarios beyond their leases")
class CrashIT {
    /** The rounds share the test instance, so they cannot use the fields of a Scenario. */
    @AutoClose
    private final ClusterPool pool =
            new ClusterPool(ClusterSpec.needing(Need.SIMULATED_HOSTS).group("--lease 5"));

    @TestFactory
    Stream<DynamicTest> completesOrRollsBackAtEveryCrashPoint() {
        List<JsonNode> plan = new ArrayList<>();
        pool.run(cluster -> plan.addAll(addResources(cluster)));
        return CrashRound.tests(
                plan,
                3,
                round -> pool.run(cluster -> {
                    addResources(cluster);
                    new Run(cluster.embedded(), cluster.node("a"), cluster.node("b"), round).play();
                }));
    }

    /** Adds a target and a job to a new cluster. Returns the failover plan. */
    private static List<JsonNode> addResources(Cluster cluster) {
        Operator standby = cluster.node("b").sfo;
        Predicate<List<JsonNode>> complete = plan -> plan.toString().contains("services.auto");
        if (!complete.test(standby.plan())) {
            cluster.home().sfo.must("target create demo disk --client 10.77.0.0/24 --volume tank --size 16M");
            cluster.home().sfo.must("auto create demo monthly --scrub --volume tank --at @monthly");
        }
        return Wait.until("b knows all resources", standby::plan, complete);
    }

    private record Run(EmbeddedCluster cluster, Node a, Node b, CrashRound round) {
        void play() {
            cluster.expectRollbacks();
            b.killAgent();
            b.start("sfo.crash=" + round.failover());
            cluster.awaitNormal();
            awaitLease();
            cluster.write(round + " on a");
            Tree standingBy = cluster.tree(b).afterUndo();

            a.cutPower();
            Tree before = cluster.tree(b);
            crashSurvivor();
            finishFailover(before);
            awaitLease();
            cluster.assertServes(b, round + " on a");
            cluster.write(round + " on b");

            crashGiver();
            crashReceiver();
            Wait.until("one appliance serves", this::oneServes);
            awaitLease();
            cluster.assertServes(cluster.active().orElseThrow(), round + " on b");

            cluster.restore();
            cluster.assertServes(a, round + " on b");
            standingBy.assertUnchangedIn(cluster.tree(b).afterUndo());
        }

        private void crashSurvivor() {
            b.sfo.expect(6, "failover demo");
            cluster.awaitCrash(b, round.what());
            assertThat(cluster.answering()).isSubsetOf(b);
            b.start("sfo.crash=" + round.recovery());
            if (round.recovery().isEmpty()) {
                awaitEndOfFailover();
                b.killAgent();
            } else {
                cluster.awaitCrash(b, round.what());
            }
            assertThat(cluster.answering()).isSubsetOf(b);
            b.start();
        }

        private void finishFailover(Tree before) {
            boolean booted = round.what() == CrashRound.Loss.APPLIANCE;
            awaitEndOfFailover();
            if (!b.sfo.status().claimant().equals("b")) {
                Tree after = cluster.tree(b);
                (booted ? before.afterBoot() : before).assertRolledBackIn(booted ? after.afterBoot() : after);
                assertThat(cluster.answering()).isEmpty();
                b.sfo.must("failover demo");
            } else if (!b.sfo.status().serves()) {
                // A client may have written before the power cut, so b has kept the claim.
                assertThat(booted).as("b has rebooted").isTrue();
                b.sfo.must("resume demo --reason", "a has no power");
            }
        }

        private void crashGiver() {
            b.killAgent();
            b.start("sfo.crash=" + round.giver());
            a.start("sfo.crash=" + round.receiver());
            cluster.prepareUndo();
            b.sfo.expect(6, "undo demo");
            cluster.awaitCrash(b, round.what());
            assertThat(cluster.answering()).isSubsetOf(b);
            crashDuringRecovery(b, round.giverAgain(), this::receiverCrashedOrNoUndoRuns);
        }

        private void crashReceiver() {
            Wait.until("a has crashed, or the undo never began", this::receiverCrashedOrNoUndoRuns);
            if (a.agentRuns()) {
                awaitLease();
                assertThat(cluster.answering()).containsExactly(b);
                cluster.prepareUndo();
                var _ = b.sfo.begin("undo demo");
            }
            cluster.awaitCrash(a, round.what());
            assertThat(cluster.answering()).hasSizeLessThanOrEqualTo(1);
            crashDuringRecovery(a, round.receiverAgain(), this::oneServes);
        }

        /**
         * Starts the agent with a crash point, and waits for the crash. If the agent recovers without reaching that
         * point, kills it instead. Then starts the agent normally.
         */
        private void crashDuringRecovery(Node node, String point, Callable<Boolean> recovered) {
            node.start("sfo.crash=" + point);
            Wait.until(node + " has crashed again or recovered", () -> !node.agentRuns() || recovered.call());
            if (node.agentRuns()) {
                node.killAgent();
            } else {
                cluster.awaitCrash(node, round.what());
            }
            assertThat(cluster.answering()).hasSizeLessThanOrEqualTo(1);
            node.start();
        }

        private void awaitEndOfFailover() {
            b.sfo.await("the failover has ended", status -> status.state().matches("FAILED_OVER|STANDING_BY"));
        }

        /** Waits until the address answers again, because the lease expires if an agent is slow to restart. */
        private void awaitLease() {
            Wait.until("an appliance answers", () -> !cluster.answering().isEmpty());
        }

        private boolean receiverCrashedOrNoUndoRuns() {
            return !a.agentRuns() || b.sfo.status().state().equals("FAILED_OVER");
        }

        private boolean oneServes() {
            return a.sfo.status().serves() != b.sfo.status().serves();
        }
    }
}
