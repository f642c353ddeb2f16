package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;
import static org.junit.jupiter.api.parallel.ExecutionMode.SAME_THREAD;
import static sfo.it.scenario.HostFiles.occupyVolume;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.it.cluster.host.AddressWatch;
import sfo.it.harness.CrashRound;
import sfo.it.harness.Reply;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/**
 * With real servers, a failover or undo completes or is rolled back, whichever step fails and wherever {@link CrashRound}
 * kills an agent.
 */
@Tag("I1")
@Tag("I2")
@Tag("I3")
@Tag("I4")
@Tag("I6")
@HostTest
@Execution(CONCURRENT)
class DoneOrUndoneIT extends Scenario {
    /** The failure of this step is reported, and causes no rollback. */
    private static final String OPTIONAL = "auto-services";
    /**
     * The steps whose failure is tolerated. Apart from the optional step, these steps only verify the host's state, and
     * succeed despite an error if that state is as expected.
     */
    private static final Set<String> TOLERATED =
            Set.of("free-address", "answering-shares", "answering-targets", OPTIONAL);

    @BeforeEach
    void serveEveryKindOfResource() {
        serve(realServers().stepFaults().tools("tcpdump").group("--lease 5"));
        cluster.expectRollbacks();
        a.sfo.must("target create demo disk --client 10.77.0.0/24 --size 16M");
        a.sfo.must("auto create demo monthly --scrub --volume tank --at @monthly");
        until("b knows all resources", () -> stepKinds().contains(OPTIONAL));
    }

    private List<String> stepKinds() {
        List<JsonNode> steps = b.sfo.plan();
        assertThat(steps).hasSizeGreaterThan(5);
        return steps.stream()
                .map(step -> step.at("/resource/kind").asText())
                .distinct()
                .toList();
    }

    /** Leaves the tolerated failures to the long test, because each needs a reboot and an undo afterwards. */
    @Test
    void sampleOfFailingStepsIsRolledBack() {
        List<String> kinds = new ArrayList<>(stepKinds());
        kinds.removeAll(TOLERATED);
        Collections.shuffle(kinds);
        assertEachIsRolledBack(kinds.subList(0, 3));
    }

    @Test
    @LongTest
    void everyFailingStepIsRolledBack() {
        assertEachIsRolledBack(stepKinds());
    }

    private void assertEachIsRolledBack(List<String> kinds) {
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrites(50);
        // The first failure meets prepared servers. Its rollback ends them, so the next ones meet cold starts.
        cluster.awaitPrepared(b, 3);
        SurvivorState before = SurvivorState.afterPowerCut(cluster);
        assertRefusedWithout("/usr/sbin/smbd", "samba");
        assertRefusedWithout("/usr/bin/ganesha.nfsd", "nfs-ganesha");
        before.assertRestored("a refusal");

        for (String kind : kinds) {
            String error = "fault injected before apply of " + kind;
            Reply reply = runWithFault("failover demo", b, kind);
            if (reply.exit() == 4) {
                assertThat((reply.out() + reply.err()).replaceAll("\\s+", " ")).contains(error);
                before.assertRestored("a failure of " + kind);
                continue;
            }
            if (kind.equals(OPTIONAL)) {
                assertThat(reply.out()).containsPattern("services +failed .*fault injected");
            } else {
                assertThat(b.log()).containsOnlyOnce("(" + error + "), but the resource is in the expected state");
            }
            writer.awaitWrites(20);
            cluster.failBack(b);
            writer.awaitWrites(20);
            before = SurvivorState.afterPowerCut(cluster);
        }

        // If a step reports an error after it has made its change, the step still counts as done. It must be reverted
        // when a later step fails.
        List.of("mounted-volume", "closed-interface", "smb-server")
                .forEach(kind -> b.failStep(kind, "apply after fail"));
        b.failStep("nfs-server", "revert before fail");
        b.failStep("open-interface", "apply before fail");
        b.sfo.expect(4, "failover demo");
        assertThat(b.faults()).isEmptyDirectory();
        before.assertRestored("failures after several actions");

        b.sfo.must("failover demo");
        writer.awaitWrites(20);
        writer.assertNothingLost();
    }

    /**
     * Injects a fault into a step, and runs a command on b. Asserts that the command reached the fault, and that it was
     * rolled back unless that step's failure is tolerated.
     */
    private Reply runWithFault(String command, Node faulty, String kind) {
        faulty.failStep(kind, "apply before fail");
        Reply reply = b.sfo.client(command);
        assertThat(faulty.hasStepFault(kind))
                .as("%s was not reached: %s", kind, reply)
                .isFalse();
        assertThat(reply.exit()).as("%s: %s", kind, reply).isIn(TOLERATED.contains(kind) ? Set.of(0, 4) : Set.of(4));
        return reply;
    }

    private void assertRefusedWithout(String tool, String debianPackage) {
        b.sh("mount --bind /dev/null " + tool);
        for (String command : List.of("check demo", "failover demo")) {
            assertThat(b.sfo.expect(3, command).out())
                    .contains(Path.of(tool).getFileName().toString(), "apt-get install " + debianPackage);
        }
        b.sh("umount --lazy " + tool);
    }

    @Test
    @LongTest
    void survivorKeepsServingWhicheverStepOfAnUndoFails() {
        List<String> kinds = stepKinds();
        RunningClient writer = cluster.startWriter("records");
        failOverAndPrepareUndo(writer);
        String pid = occupyVolume(b);
        assertThat(b.sfo.refused("MOUNT-BUSY", "undo demo").out()).contains("sleep");
        assertThat(serving()).containsExactly(b);
        writer.awaitWrites(20);
        b.sh("kill " + pid);

        for (String kind : kinds) {
            awaitUndoPossible();
            if (runWithFault("undo demo", a, kind).exit() == 0) {
                failOverAndPrepareUndo(writer);
            } else {
                assertThat(serving()).as(kind).containsExactly(b);
                writer.awaitWrites(20);
            }
        }
        cluster.failBack(b);
        writer.awaitWrites(20);
        writer.assertNothingLost();
    }

    @Test
    @LongTest
    void onlyOneApplianceServesIfTheLinkIsCutDuringAnUndo() throws Exception {
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrites(50);
        failOverAndPrepareUndo(writer);
        AddressWatch address = AddressWatch.start(cluster);
        int delay = new Random(CrashRound.seed()).nextInt(1800);
        CompletableFuture<Reply> undo = b.sfo.begin("undo demo");
        // The sleeps set when the fault starts and how long it lasts.
        Thread.sleep(delay);
        lan().unplug(a);
        Thread.sleep(4_000);
        lan().plug(a);

        String outcome = "cut after " + delay + " ms: " + undo.get();
        assertThat(undo.get().exit()).as(outcome).isIn(0, 3, 4, 5);
        until("one appliance serves", () -> serving().size() == 1);
        writer.awaitWrites(20);
        assertThat(address.turns()).as(outcome).isIn(List.of(b), List.of(a), List.of(b, a));
        assertThat(address.turns()).endsWith(cluster.active().orElseThrow());
        writer.assertNothingLost();
    }

    private void failOverAndPrepareUndo(RunningClient writer) {
        cluster.awaitReady(a);
        cluster.failOverTo(b);
        writer.awaitWrites(20);
        a.start();
        awaitUndoPossible();
    }

    private void awaitUndoPossible() {
        cluster.awaitAllUp();
        cluster.awaitMirrors(b, a);
        b.sfo.awaitDryRun("undo demo");
    }

    @TestFactory
    @LongTest
    @Execution(SAME_THREAD)
    Stream<DynamicTest> completesOrRollsBackAtEveryCrashPoint() {
        AtomicBoolean failed = new AtomicBoolean();
        return CrashRound.tests(b.sfo.plan(), 1, round -> {
            assumeFalse(failed.getAndSet(true), "an earlier round failed on these hosts");
            play(round);
            failed.set(false);
        });
    }

    private void play(CrashRound round) {
        RunningClient writer = cluster.startWriter("records-" + System.nanoTime());
        restart(round, b, round.failover());
        cluster.awaitReady(a);
        // Half of the rounds wait for the preparation. The others usually begin before a new agent has made it.
        if (round.toString().hashCode() % 2 == 0) {
            cluster.awaitPrepared(b, 3);
        }
        var asStandby = b.dump();
        try (AddressWatch address = AddressWatch.start(cluster)) {
            writer.awaitWrites(40);
            crashDuringFailover(round, address);
            writer.awaitWrites(20);
            crashDuringUndo(round);
            writer.awaitWrites(20);
            // The order a, b, a, b is valid too: a may have probed its gateway from the failover address, and then
            // crashed before it served.
            assertThat(address.turns()).isIn(List.of(a, b), List.of(a, b, a), List.of(a, b, a, b));
            assertThat(address.turns()).endsWith(cluster.active().orElseThrow());
        }
        if (b.sfo.status().serves()) {
            cluster.failBack(b);
        }
        cluster.awaitMirrors(a, b);
        writer.awaitWrites(20);
        writer.assertNothingLost();
        writer.workload().close();
        assertThat(HostDump.differences(asStandby, b.dump())).isEmpty();
    }

    private void crashDuringFailover(CrashRound round, AddressWatch address) {
        SurvivorState before = SurvivorState.afterPowerCut(cluster);
        b.sfo.expect(6, "failover demo");
        b.awaitAgentExit();
        restart(round, b, round.recovery());
        until("b recovers or crashes again", () -> round.recovery().isEmpty() ? hasSettled() : !b.agentRuns());
        restart(round, b, "");
        until("the failover has ended", this::hasSettled);

        Status status = b.sfo.status();
        boolean rebooted = round.what() == CrashRound.Loss.APPLIANCE;
        if (!status.claimant().equals("b")) {
            // After a reboot, ignore the replica's daemons: they run only if the failover got far enough to start them.
            String[] ignored = rebooted ? new String[] {"1 qemu-storage-da", "1 sfo-watch"} : new String[0];
            before.assertRestored(round.failover(), ignored);
            assertThat(address.answers(b)).isEmpty();
            b.sfo.whenReady("failover demo");
        } else if (!status.serves()) {
            // Appliance b keeps the claim, because a client may have written before b lost power.
            assertThat(rebooted)
                    .as("b has the claim but does not serve: %s", status)
                    .isTrue();
            b.sfo.must("resume demo --reason", "a has no power");
        }
    }

    private void crashDuringUndo(CrashRound round) {
        restart(round, b, round.giver());
        b.sfo.awaitServing();
        a.start("sfo.crash=" + round.receiver());
        awaitUndoPossible();
        b.sfo.expect(6, "undo demo");
        b.awaitAgentExit();
        restart(round, b, round.giverAgain());
        until("an agent crashes, or the undo never began", () -> !b.agentRuns() || !a.agentRuns() || isFailedOver());
        restart(round, b, "");

        // Appliance b continues the undo and permits a to serve. Then a crashes, and b must find out whether a had
        // brought its interface up.
        until("a crashes, or the undo never began", () -> !a.agentRuns() || isFailedOver());
        if (a.agentRuns()) {
            b.sfo.awaitDryRun("undo demo");
            b.sfo.attempt("undo demo");
            a.awaitAgentExit();
        }
        restart(round, a, round.receiverAgain());
        until("a crashes again, or the undo has ended", () -> !a.agentRuns() || hasSettled());
        restart(round, a, "");
        until("one appliance serves", () -> serving().size() == 1);
    }

    /**
     * Restarts the agent. If the agent has crashed and this round simulates power cuts, first cuts the appliance's
     * power.
     */
    private static void restart(CrashRound round, Node node, String crashPoint) {
        if (node.agentRuns()) {
            node.killAgent();
        } else if (round.what() == CrashRound.Loss.APPLIANCE) {
            node.cutPower();
        }
        node.start("sfo.crash=" + crashPoint);
    }

    private boolean isFailedOver() {
        return b.sfo.status().state().equals("FAILED_OVER");
    }

    private boolean hasSettled() {
        return b.sfo.status().state().matches("FAILED_OVER|STANDING_BY");
    }

    private List<Node> serving() {
        return Stream.of(a, b).filter(node -> node.sfo.status().serves()).toList();
    }
}
