package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import sfo.agent.lab.Capture;
import sfo.agent.lab.HostDump;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.harness.CrashRound;
import sfo.it.harness.Speakers;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;
import sfo.testing.LongTest;

/**
 * I2 with real mirrors, mounts, servers and networks: whatever fails, and wherever an agent is killed, a failover and an
 * undo are done or undone. {@link CrashRound} says where they are killed.
 */
@Tag("I1")
@Tag("I2")
@Tag("I3")
@Tag("I4")
@Tag("I6")
class DoneOrUndoneIT extends LabStories {
    /** Its failure is told, and undoes nothing. */
    private static final String TOLD = "auto-services";
    /** The others only look: what they look for may be so after all. */
    private static final Set<String> LET_PASS = Set.of("free-address", "answering-shares", "answering-targets", TOLD);

    private static final Set<String> REPLICA = Set.of("1 qemu-storage-da", "1 sfo-watch");

    /** What the plan would lack a step for. */
    @BeforeEach
    void somethingOfEveryKind() throws IOException {
        onA("group set demo --lease 4 -y");
        onA("target create demo disk --volume tank --size 16M");
        onA("auto create demo monthly --scrub --volume tank --at @monthly");
        until("b knows what travels", () -> steps().toString().contains("services.auto"));
        awaitMirrors("a", "b");
    }

    /** Of a failover to b, in their order. */
    private List<JsonNode> steps() throws IOException {
        List<JsonNode> steps = new ArrayList<>();
        String plan = sfo.must("b", "plan", Lab.GROUP, "--json");
        List<String> lines = plan.lines().filter(line -> !line.isBlank()).toList();
        Json.MAPPER
                .readTree(lines.get(lines.size() - 1))
                .path("body")
                .path("plan")
                .path("steps")
                .forEach(steps::add);
        assertThat(steps).hasSizeGreaterThan(5);
        return steps;
    }

    @Test
    void aSampleOfFailingStepsIsRolledBack() throws Exception {
        List<JsonNode> steps = steps();
        Collections.shuffle(steps); // a failure names its step
        assertEachIsRolledBack(steps.subList(0, 3));
    }

    @Test
    @LongTest
    void whicheverStepFailsTheHostIsAsBefore() throws Exception {
        assertEachIsRolledBack(steps());
    }

    private void assertEachIsRolledBack(List<JsonNode> steps) throws Exception {
        Workload client = client("records");
        awaitMore(client, 50);
        NavigableMap<String, NavigableSet<String>> before = withoutA();
        refusedForWant("/usr/sbin/smbd", "samba");
        refusedForWant("/usr/bin/ganesha.nfsd", "nfs-ganesha");
        assertUndone("it was refused", before);
        for (JsonNode step : steps) {
            String id = step.path("id").asText();
            String kind = step.path("resource").path("kind").asText();
            String holds = " reported an error (fault injected before apply of " + kind
                    + "), but the resource is in the expected state";
            int saidBefore = Files.readString(lab.log("b")).split(Pattern.quote(holds), -1).length;
            fault(kind, "apply before fail");

            Exec.Output reply = failover();

            assertThat(faults().resolve(kind))
                    .as("%s was reached: %s", id, reply)
                    .doesNotExist();
            if (reply.exit() == 0 && LET_PASS.contains(kind)) {
                if (kind.equals(TOLD)) {
                    assertThat(reply.out()).containsPattern("services +failed .*fault injected");
                } else {
                    // what it looks for is so after all: the host decides, not the failure
                    // (of two steps of that kind, one per protocol, either)
                    assertThat(Files.readString(lab.log("b")).split(Pattern.quote(holds), -1))
                            .hasSize(saidBefore + 1);
                }
                awaitMore(client, 20);
                lab.powerOn("a");
                goHome();
                awaitMore(client, 20);
                before = withoutA();
                continue;
            }
            assertThat(reply.exit()).as("%s: %s", id, reply).isEqualTo(4);
            assertThat((reply.out() + reply.err()).replaceAll("\\s+", " "))
                    .as(id)
                    .contains("fault injected before apply of " + kind);
            assertUndone(id + " failed", before);
        }
        // what failed after its act was done after all, and is undone when a later step fails
        for (String kind : List.of("mounted-volume", "closed-interface", "smb-server")) {
            fault(kind, "apply after fail");
        }
        fault("nfs-server", "revert before fail");
        fault("open-interface", "apply before fail");
        Exec.Output reply = failover();
        assertThat(reply.exit()).as("%s", reply).isEqualTo(4);
        assertThat(faults()).as("%s", reply).isEmptyDirectory();
        assertUndone("several failed after their acts", before);

        mustFailover();
        awaitMore(client, 20);
        assertNothingLost(client);
    }

    /** Of an undo, on the one that is to have the group back. */
    @Test
    @LongTest
    void whicheverStepTheReceiverFailsTheSurvivorServesOn() throws Exception {
        Set<String> kinds = new LinkedHashSet<>();
        steps().forEach(step -> kinds.add(step.path("resource").path("kind").asText()));
        Workload client = client("records");
        withoutA();
        mustFailover();
        awaitMore(client, 20);
        lab.boot("a");
        lab.startAgent("a", "sfo.faults=" + faults());
        awaitMirrors("b", "a");
        whileSomebodyStandsInItsVolume(client);
        for (String kind : kinds) {
            awaitMirrors("b", "a");
            sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
            // each appliance finds it, and b only takes its own away
            fault(kind, "apply before fail");
            Exec.Output reply = type("b", "undo", Lab.GROUP);
            assertThat(faults().resolve(kind))
                    .as("%s was reached: %s", kind, reply)
                    .doesNotExist();
            if (reply.exit() == 0 && LET_PASS.contains(kind)) {
                awaitMirrors("a", "b");
                withoutA();
                mustFailover();
                lab.boot("a");
                lab.startAgent("a", "sfo.faults=" + faults());
                continue;
            }
            assertThat(reply.exit()).as("%s: %s", kind, reply).isEqualTo(4);
            assertThat(serves("b")).as(kind).isTrue();
            assertThat(serves("a")).as(kind).isFalse();
            awaitMore(client, 20);
        }
        awaitMirrors("b", "a");
        sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP);
        awaitMore(client, 20);
        assertNothingLost(client);
    }

    /** b can't unmount it, says who keeps it busy, and serves on. */
    private void whileSomebodyStandsInItsVolume(Workload client) throws Exception {
        // Not afterwards: a dry run reports the busy mount.
        sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
        String stand = "cd /srv/sfo/" + Lab.GROUP + "/tank && echo stands && exec sleep 120";
        Process somebody = new ProcessBuilder(lab.inside("b", List.of("sh", "-c", stand))).start();
        try {
            assertThat(somebody.inputReader().readLine()).isEqualTo("stands");
            Exec.Output reply = type("b", "undo", Lab.GROUP);
            assertThat(reply.exit()).as("%s", reply).isEqualTo(3);
            assertThat(reply.out() + reply.err()).contains("MOUNT-BUSY", "sleep");
            assertThat(serves("b")).isTrue();
            awaitMore(client, 20);
        } finally {
            somebody.descendants().forEach(ProcessHandle::destroy);
            somebody.destroy();
        }
    }

    /** On b, where that tool is not to be had meanwhile. */
    private void refusedForWant(String tool, String debianPackage) throws Exception {
        inside("b", "mount", "--bind", "/dev/null", tool);
        for (String verb : List.of("check", "failover")) {
            Exec.Output reply = type("b", verb, Lab.GROUP);
            String said = (reply.out() + reply.err()).replaceAll("\\s+", " ");
            assertThat(reply.exit()).as("%s without %s: %s", verb, tool, said).isEqualTo(3);
            assertThat(said).contains(Path.of(tool).getFileName().toString(), "apt-get install " + debianPackage);
        }
        inside("b", "umount", "--lazy", tool);
    }

    @Test
    @LongTest
    void theLinkIsCutAtAnyMomentOfAnUndoAndNeverDoTwoServe() throws Exception {
        Workload client = client("records");
        awaitMore(client, 50);
        String mac = failoverMac();
        withoutA();
        mustFailover();
        awaitMore(client, 20);
        lab.powerOn("a");
        awaitMirrors("b", "a");
        sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
        long seed = System.nanoTime() & 0xffff;
        long untilCut = new Random(seed).nextInt(1800);
        try (Capture capture = lab.capture(Speakers.FILTER)) {
            Speakers speakers = new Speakers(capture, Lab.ADDRESS, mac);
            CompletableFuture<Exec.Output> undo = CompletableFuture.supplyAsync(() -> {
                try {
                    return type("b", "undo", Lab.GROUP);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(untilCut));
            lab.unplug("a");
            LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(4));
            lab.plug("a");
            Exec.Output reply = undo.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
            System.out.println("cut " + untilCut + " ms after the command: " + reply);
            assertThat(reply.exit()).as("cut after %s ms: %s", untilCut, reply).isIn(0, 3, 4, 5);
            until("one of them serves", () -> serves("a") != serves("b"));
            awaitMore(client, 20);
            // nobody came back after another had spoken
            assertThat(speakers.turns())
                    .as("cut after %s ms: %s", untilCut, reply)
                    .isIn(List.of("b"), List.of("a"), List.of("b", "a"));
            assertThat(speakers.turns()).last().isEqualTo(serves("a") ? "a" : "b");
        }
        assertNothingLost(client);
    }

    @TestFactory
    @LongTest
    Stream<DynamicTest> killedAnywhereItIsDoneOrUndone() throws Exception {
        AtomicBoolean asLeft = new AtomicBoolean();
        return CrashRound.tests(steps(), 1, round -> {
            assumeFalse(asLeft.get(), "the hosts are as the round left them that was not good");
            asLeft.set(true);
            play(round);
            asLeft.set(false);
        });
    }

    private void play(CrashRound round) throws Exception {
        System.out.println("plays " + round);
        Workload client = client("records-" + System.nanoTime());
        lab.killAgent("b");
        lab.startAgent("b", "sfo.crash=" + round.failover());
        awaitMirrors("a", "b");
        sfo.awaitDone("b", LIMIT, "check", Lab.GROUP);
        awaitMore(client, 20);
        String mac = failoverMac();
        NavigableMap<String, NavigableSet<String>> mirrored = lab.dump("b");
        try (Capture capture = lab.capture(Speakers.FILTER)) {
            Speakers speakers = new Speakers(capture, Lab.ADDRESS, mac);
            awaitMore(client, 20);
            NavigableMap<String, NavigableSet<String>> before = withoutA();

            killed(round, "b", failover());
            lab.startAgent("b", "sfo.crash=" + round.recovery());
            if (round.recovery().isEmpty()) {
                until("the failover is over", this::isOver);
                lab.killAgent("b");
            } else {
                until("it died of that too", () -> !lab.agentRuns("b"));
                lost(round, "b");
            }
            lab.startAgent("b");
            until("the failover is over", this::isOver);
            if (!Sfo.group(sfo.status("b"))
                    .path("claim")
                    .path("appliance")
                    .asText()
                    .equals("b")) {
                NavigableMap<String, NavigableSet<String>> after = lab.dump("b");
                if (round.what() == CrashRound.Loss.APPLIANCE) {
                    // after a boot its replica is open if the failover had come that far, or else when a primary asks
                    // for it
                    Stream.of(before, after)
                            .flatMap(dump -> dump.values().stream())
                            .forEach(lines -> lines.removeAll(REPLICA));
                }
                assertUndone(round.failover(), before, after);
                assertThat(speakers.answers("b")).isEmpty();
                mustFailover();
            } else if (!serves("b")) {
                // lost when a client may have written already: it is the holder
                assertThat(round.what())
                        .as("b holds the group, and does not serve it: %s", sfo.status("b"))
                        .isEqualTo(CrashRound.Loss.APPLIANCE);
                sfo.must("b", "resume", Lab.GROUP, "--reason", "a has no power");
            }
            awaitMore(client, 20);
            lab.killAgent("b");
            lab.startAgent("b", "sfo.crash=" + round.giver());
            until("b serves as before", () -> serves("b"));

            lab.boot("a");
            lab.startAgent("a", "sfo.crash=" + round.receiver());
            awaitMirrors("b", "a");
            sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
            killed(round, "b", type("b", "undo", Lab.GROUP));
            lab.startAgent("b", "sfo.crash=" + round.giverAgain());
            until(
                    "it died of that too, or a did, or the undo never began",
                    () -> !lab.agentRuns("b")
                            || !lab.agentRuns("a")
                            || state("b").equals("FAILED_OVER"));
            if (lab.agentRuns("b")) {
                lab.killAgent("b");
            } else {
                lost(round, "b");
            }
            lab.startAgent("b");
            // b goes on; a is permitted, and dies in turn; b learns that it did not open, or that it did
            until(
                    "a died too, or the undo never began",
                    () -> !lab.agentRuns("a") || state("b").equals("FAILED_OVER"));
            if (lab.agentRuns("a")) {
                sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
                type("b", "undo", Lab.GROUP);
                until("a died too", () -> !lab.agentRuns("a"));
            }
            lost(round, "a");
            lab.startAgent("a", "sfo.crash=" + round.receiverAgain());
            until("it died of that too, or one of them serves", () -> !lab.agentRuns("a") || isOver());
            if (lab.agentRuns("a")) {
                lab.killAgent("a");
            } else {
                lost(round, "a");
            }
            lab.startAgent("a");
            until("one of them serves", () -> serves("a") != serves("b"));
            awaitMore(client, 20);
            // a may have asked its gateway, and died before it served
            assertThat(speakers.turns()).isIn(List.of("a", "b"), List.of("a", "b", "a"), List.of("a", "b", "a", "b"));
            assertThat(speakers.turns()).last().isEqualTo(serves("a") ? "a" : "b");
        }
        if (serves("b")) {
            goHome();
        }
        awaitMirrors("a", "b");
        awaitMore(client, 20);
        assertNothingLost(client);
        client.close();
        assertThat(HostDump.differences(mirrored, lab.dump("b")))
                .as("b, before the failover and after the undo")
                .isEmpty();
    }

    /** The operator's client lost its agent, which was killed. */
    private void killed(CrashRound round, String appliance, Exec.Output reply) throws IOException {
        assertThat(reply.exit()).as("%s", reply).isEqualTo(6);
        until("the agent of " + appliance + " is dead", () -> !lab.agentRuns(appliance));
        lost(round, appliance);
    }

    /** With its dead agent, if that is the round, all that an appliance without power forgets. */
    private void lost(CrashRound round, String appliance) throws IOException {
        if (round.what() == CrashRound.Loss.APPLIANCE) {
            lab.cutPower(appliance);
            lab.boot(appliance);
        }
    }

    private boolean isOver() throws IOException {
        return List.of("FAILED_OVER", "STANDING_BY").contains(state("b"));
    }

    private String state(String appliance) throws IOException {
        return lab.agentRuns(appliance)
                ? Sfo.group(sfo.status(appliance)).path("state").asText()
                : "";
    }
}
