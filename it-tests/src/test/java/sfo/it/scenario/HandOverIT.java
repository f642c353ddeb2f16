package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import sfo.it.cluster.EmbeddedCluster;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Reply;
import sfo.it.harness.WireWatch;
import sfo.testing.LongTest;

/** Whatever fails while b hands the group back to a, the two never serve at once. */
@Tag("I1")
@Tag("I2")
@Tag("I4")
@LongTest
@Execution(ExecutionMode.CONCURRENT)
class HandOverIT extends Scenario {
    /** These steps only verify. They succeed despite an error if the host is in the expected state. */
    private static final Set<String> VERIFICATIONS = Set.of("free-address", "answering-shares");

    private final String record = "written on b at " + System.nanoTime();

    @BeforeEach
    void failOver() {
        reuse(simulatedHosts());
        embedded().failOver();
        embedded().write(record);
        embedded().prepareUndo();
    }

    private List<String> resourceKinds() {
        return b.sfo.must("plan demo --undo").json().at("/body/plan/steps").findValues("resource").stream()
                .map(resource -> resource.path("kind").asText())
                .distinct()
                .toList();
    }

    private List<String> revertedKinds() {
        return resourceKinds().stream()
                .filter(kind -> !VERIFICATIONS.contains(kind))
                .toList();
    }

    private void assertUndoSucceeds(String expectedRecord) {
        embedded().prepareUndo();
        WireWatch watch = embedded().watch();
        b.sfo.must("undo demo");
        watch.assertOneAtATime(a, b);
        embedded().assertServes(a, expectedRecord);
    }

    /** Two random seeds by default, or N with {@code -Dsfo.seeds=N}. */
    static LongStream seeds() {
        return new Random().longs(Integer.getInteger("sfo.seeds", 2), 0, 100_000);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void linkIsCutAndRestoredAtRandomTimes(long seed) throws InterruptedException {
        Random random = new Random(seed);
        WireWatch watch = embedded().watch();
        CompletableFuture<Reply> undo = b.sfo.begin("undo demo");
        Thread.sleep(random.nextInt(1500));
        cluster.network().partition(a, b);
        Thread.sleep(300L + random.nextInt(4000));
        cluster.network().heal();

        assertThat(undo.join().exit()).as("seed %d: %s", seed, undo.join()).isIn(0, 3, 4, 5);
        embedded().assertServes(embedded().awaitSettled(), record);
        watch.assertOneAtATime(a, b);
        cluster.restore();
        embedded().assertServes(a, record);
    }

    @Test
    void giverServesAgainWhicheverStepFailsOnTheReceiver() {
        List<String> kinds = resourceKinds();
        assertThat(kinds).hasSizeGreaterThan(5);
        for (String kind : kinds) {
            embedded().prepareUndo();
            a.failStep(kind, "apply before fail");
            WireWatch watch = embedded().watch();
            Reply reply = b.sfo.attempt("undo demo");
            assertThat(a.hasStepFault(kind))
                    .as("%s was reached: %s", kind, reply)
                    .isFalse();
            if (reply.exit() == 0 && VERIFICATIONS.contains(kind)) {
                watch.assertOneAtATime(a, b);
                embedded().assertServes(a, record);
                embedded().awaitNormal();
                embedded().failOver();
            } else {
                assertThat(reply.exit()).as("%s: %s", kind, reply).isEqualTo(4);
                assertThat(b.sfo.status().state()).as(kind).isEqualTo("FAILED_OVER");
                watch.assertOneAtATime(b);
                embedded().assertServes(b, record);
            }
        }
        assertUndoSucceeds(record);
    }

    @Test
    void undoSucceedsAlthoughEveryInverseFailsOnce() {
        List<String> kinds = revertedKinds();
        kinds.forEach(kind -> b.failStep(kind, "revert before fail"));
        assertUndoSucceeds(record);
        assertThat(kinds).noneMatch(b::hasStepFault);
    }

    /** A resource can fail to stop, for example if a shell has its working directory on the volume. */
    @Test
    void giverServesAgainWhicheverResourceCannotStop() {
        List<String> kinds = revertedKinds();
        assertThat(kinds).contains("mounted-volume", "primary-volume", "group-host", "open-interface");
        long generation = b.sfo.status().generation();
        for (String kind : kinds) {
            embedded().prepareUndo();
            b.failStep(kind, "revert fail\n".repeat(3));
            assertThat(b.sfo.expect(4, "undo demo").text())
                    .contains("failed to stop resources", "fault injected", "b serves group demo again");
            assertThat(b.sfo.status().state()).as(kind).isEqualTo("FAILED_OVER");
            assertThat(b.sfo.status().generation()).as(kind).isEqualTo(generation);
            embedded().write(kind);
            embedded().assertServes(b, kind);
        }
        assertUndoSucceeds(kinds.get(kinds.size() - 1));
    }

    /** The mirror must already be synchronous when appliance a brings its interface up. */
    @Test
    void powerCutRightAfterTheUndoLosesNothing() throws IOException {
        b.sfo.must("undo demo");
        embedded().write("right after the undo");
        try (Stream<Path> replica = Files.walk(embedded().world.appliance("b").resolve("volumes/demo/tank/data"))) {
            assertThat(replica.filter(file -> file.endsWith(EmbeddedCluster.FILE)))
                    .singleElement()
                    .satisfies(file -> assertThat(Files.readString(file)).startsWith("right after the undo"));
        }
        embedded().failOver();
        embedded().assertServes(b, "right after the undo");
    }

    /**
     * The operator must confirm that the receiver is dead. To b, it looks the same as a receiver that is cut off and
     * has acknowledged writes.
     */
    @Test
    void giverServesAgainWhenTheOperatorConfirmsADeadReceiver() {
        a.failStep("nfs-server", "apply before hang-ms 20000");
        WireWatch watch = embedded().watch();
        CompletableFuture<Reply> undo = b.sfo.begin("undo demo");
        until("a is taking over", () -> !a.hasStepFault("nfs-server"));
        a.cutPower();

        assertThat(undo.join().exit()).as("%s", undo.join()).isEqualTo(5);
        assertThat(embedded().answering()).isEmpty();
        b.sfo.must("resolve demo --reason", "a has no power");
        b.sfo.awaitServing();
        watch.assertOneAtATime(b);
        embedded().assertServes(b, record);
        cluster.restore(); // Restore now, so that the rollback on a is not blamed on the next scenario.
    }

    @Test
    void slowReceiverRenewsItsPermit() {
        slowDownTheReceiver();
        assertUndoSucceeds(record);
    }

    /** Delays two steps. Each delay is within its step's time limit, but together they exceed a permit's validity. */
    private void slowDownTheReceiver() {
        a.failStep("mounted-volume", "apply after hang-ms 9000");
        a.failStep("nfs-server", "apply after hang-ms 9000");
    }

    @Test
    void slowReceiverThatCannotRenewItsPermitDoesNotOpen() {
        slowDownTheReceiver();
        WireWatch watch = embedded().watch();
        CompletableFuture<Reply> undo = b.sfo.begin("undo demo");
        until("a has its permit", () -> !a.hasStepFault("mounted-volume"));
        cluster.nodes().forEach(node -> embedded().host(node).unplug());

        // Exit code 5 means that b does not know the outcome, and waits until a reports that it never brought its
        // interface up.
        assertThat(undo.join().exit()).as("%s", undo.join()).isIn(4, 5);
        a.sfo.await(
                "the rollback has ended",
                status -> status.knowsGroup() && !status.group().has("operation"));
        cluster.network().heal();
        b.sfo.awaitServing();
        watch.assertOneAtATime(b);
        embedded().assertServes(b, record);
    }
}
