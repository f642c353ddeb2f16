package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import sfo.it.harness.Appliance;
import sfo.it.harness.CrashRound;
import sfo.it.harness.Pair;
import sfo.it.harness.Pairs;
import sfo.it.harness.Reply;
import sfo.it.harness.Tree;
import sfo.testing.LongTest;

/**
 * An agent is killed, or its appliance loses its power, at a point of a failover and once more as it recovers, at a point of
 * the undo by the one that gives, and by the one that receives, and once more as either recovers: each time the next agent
 * ends what was begun, done or undone. {@link CrashRound} says which. The group has a lease, and something of every kind.
 */
@Tag("I1")
@Tag("I2")
@Tag("I3")
@Tag("I4")
@Timeout(1800)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CrashIT {

    private Pairs pairs;

    @BeforeAll
    void in(@TempDir Path folder) {
        pairs = new Pairs(() -> {
            Pair pair = Pair.off(folder.resolve("pair-" + System.nanoTime()));
            pair.serve("--lease", "4");
            pair.a.must("target", "create", Pair.GROUP, "disk", "--volume", "tank", "--size", "16M");
            pair.a.must("auto", "create", Pair.GROUP, "monthly", "--scrub", "--volume", "tank", "--at", "@monthly");
            // else the rounds would lack its step
            pair.until(
                    "b knows what travels", () -> pair.steps(pair.b).toString().contains("services.auto"));
            return pair;
        });
    }

    @AfterAll
    void end() {
        pairs.close();
    }

    @TestFactory
    Stream<DynamicTest> oneSampledRoundIsDoneOrUndone() {
        return rounds(1);
    }

    @TestFactory
    @LongTest
    @Execution(ExecutionMode.CONCURRENT)
    Stream<DynamicTest> killedAnywhereItIsDoneOrUndone() {
        return rounds(2);
    }

    private Stream<DynamicTest> rounds(int sample) {
        List<JsonNode> steps = new ArrayList<>();
        pairs.play(pair -> steps.addAll(pair.steps(pair.b)));
        return CrashRound.tests(steps, sample, round -> pairs.play(pair -> play(pair, round)));
    }

    private static void play(Pair pair, CrashRound round) {
        pair.normal();
        pair.b.kill();
        pair.b.start("sfo.crash=" + round.failover());
        // The lease of a expires if b takes long to start.
        pair.until(
                "b is back, and a answers",
                () -> pair.isNormal() && pair.onTheWire().contains("a"));
        pair.write("records", round + " before");
        Tree mirrored = pair.tree(pair.b).withoutMirrorsNames();
        pair.cutPower(pair.a);
        Tree before = pair.tree(pair.b).withoutReplicasContent();

        Reply reply = pair.b.sfo("failover", Pair.GROUP);
        assertThat(reply.exit())
                .as("the operator's client lost its agent: %s", reply)
                .isEqualTo(6);
        lost(pair, round, pair.b);
        assertThat(pair.onTheWire()).isSubsetOf("b");
        pair.b.start("sfo.crash=" + round.recovery());
        if (round.recovery().isEmpty()) {
            pair.until("the failover is over", () -> isOver(pair));
            pair.b.kill();
        } else {
            pair.until("it died of that too", () -> !pair.b.runs());
            lost(pair, round, pair.b);
        }
        assertThat(pair.onTheWire()).isSubsetOf("b");
        pair.b.start();
        failedOver(pair, round, before);
        pair.write("records", round + " on b");

        pair.b.kill();
        pair.b.start("sfo.crash=" + round.giver());
        pair.a.start("sfo.crash=" + round.receiver());
        pair.until("a has every write of b", pair::mayGoHome);
        assertThat(pair.b.sfo("undo", Pair.GROUP).exit()).isEqualTo(6);
        lost(pair, round, pair.b);
        assertThat(pair.onTheWire()).isSubsetOf("b");
        pair.b.start("sfo.crash=" + round.giverAgain());
        pair.until(
                "it died of that too, or a did, or the undo never began",
                () -> !pair.b.runs() || !pair.a.runs() || pair.state(pair.b).equals("FAILED_OVER"));
        if (pair.b.runs()) {
            pair.b.kill();
        } else {
            lost(pair, round, pair.b);
        }
        assertThat(pair.onTheWire()).hasSizeLessThanOrEqualTo(1);
        pair.b.start();
        // b goes on; a is permitted, and dies in turn; b learns that it did not open, or that it did
        pair.until(
                "a died too, or the undo never began",
                () -> !pair.a.runs() || pair.state(pair.b).equals("FAILED_OVER"));
        if (pair.a.runs()) {
            speaks(pair, pair.b);
            pair.until("an undo may begin", pair::mayGoHome);
            var unused = pair.b.typed("undo", Pair.GROUP);
            pair.until("a died too", () -> !pair.a.runs());
        }
        lost(pair, round, pair.a);
        assertThat(pair.onTheWire()).hasSizeLessThanOrEqualTo(1);
        pair.a.start("sfo.crash=" + round.receiverAgain());
        pair.until("it died of that too, or one of them serves", () -> !pair.a.runs() || oneServes(pair));
        if (pair.a.runs()) {
            pair.a.kill();
        } else {
            System.out.println("died twice: " + round.receiverAgain());
            lost(pair, round, pair.a);
        }
        assertThat(pair.onTheWire()).hasSizeLessThanOrEqualTo(1);
        pair.a.start();
        pair.until("one of them serves", () -> oneServes(pair));
        speaks(pair, pair.serves(pair.a) ? pair.a : pair.b);
        assertThat(pair.read("records")).isEqualTo(round + " on b");
        pair.normal();
        assertThat(pair.read("records")).isEqualTo(round + " on b");
        assertThat(mirrored.differences(pair.tree(pair.b).withoutMirrorsNames()))
                .as("%s: b, before the failover and after the undo", round)
                .isEmpty();
    }

    private static boolean oneServes(Pair pair) {
        return pair.serves(pair.a) != pair.serves(pair.b);
    }

    /** It alone; after a while without its agent, its lease has to be confirmed again. */
    private static void speaks(Pair pair, Appliance appliance) {
        pair.until(appliance.name() + " speaks", () -> !pair.onTheWire().isEmpty());
        assertThat(pair.onTheWire()).containsExactly(appliance.name());
    }

    /** Its agent has died; with it, if that is the round, all that an appliance without power forgets. */
    private static void lost(Pair pair, CrashRound round, Appliance victim) {
        assertThat(victim.awaitEnd()).as(victim.endOfLog()).isEqualTo(137);
        if (round.what() == CrashRound.Loss.APPLIANCE) {
            pair.cutPower(victim);
        }
    }

    private static boolean isOver(Pair pair) {
        return List.of("FAILED_OVER", "STANDING_BY").contains(pair.state(pair.b));
    }

    /**
     * Done; or undone with b as before, and then a second failover is done; or lost when a client may have written already,
     * and then b is the holder, and serves when it is told that a is off.
     */
    private static void failedOver(Pair pair, CrashRound round, Tree before) {
        pair.until("the failover is over", () -> isOver(pair));
        if (pair.holder(pair.b).equals("b")) {
            if (!pair.serves(pair.b)) {
                assertThat(round.what()).isEqualTo(CrashRound.Loss.APPLIANCE);
                pair.b.must("resume", Pair.GROUP, "--reason", "a has no power");
            }
        } else {
            Tree after = pair.tree(pair.b).withoutReplicasContent();
            boolean booted = round.what() == CrashRound.Loss.APPLIANCE;
            assertThat(
                            booted
                                    ? before.withoutWhatRuns().differences(after.withoutWhatRuns())
                                    : before.differences(after))
                    .as("%s: undone", round)
                    .isEmpty();
            assertThat(pair.onTheWire()).isEmpty();
            pair.b.must("failover", Pair.GROUP);
        }
        speaks(pair, pair.b);
        assertThat(pair.read("records")).isEqualTo(round + " before");
    }
}
