package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import sfo.it.harness.Appliance;
import sfo.it.harness.CrashRound;
import sfo.it.harness.Hold;
import sfo.it.harness.Hold.When;
import sfo.it.harness.Pair;
import sfo.it.harness.Pairs;
import sfo.it.harness.Reply;
import sfo.it.harness.WallClock;
import sfo.it.harness.WireWatch;
import sfo.protocol.peer.GroupMessage;
import sfo.testing.LongTest;

/**
 * I1 while b hands the group back to a: at each message of that, as it is sent and as it is heard, the link is cut,
 * either agent is killed or frozen, or their wall clocks go apart, for some time.
 */
@Tag("I1")
@Tag("I2")
@Tag("I4")
@Timeout(1800)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@LongTest
class HandOverMessagesIT {
    private static final int ROUNDS = 1;

    private enum Message {
        OFFER(GroupMessage.OfferPermit.class, "b"),
        ASK(GroupMessage.AskPermit.class, "a"),
        PERMIT(GroupMessage.Permit.class, "b"),
        OPENED(GroupMessage.Opened.class, "a"),
        NOT_OPENED(GroupMessage.NotOpened.class, "a");

        private final Class<? extends GroupMessage> type;
        private final String sender;

        Message(Class<? extends GroupMessage> type, String sender) {
            this.type = type;
            this.sender = sender;
        }
    }

    private enum Fault {
        LINK_CUT,
        GIVER_KILLED,
        RECEIVER_KILLED,
        GIVER_FROZEN,
        RECEIVER_FROZEN,
        CLOCKS_JUMP;

        boolean isPossible() {
            return this != CLOCKS_JUMP || WallClock.canBeSet();
        }
    }

    /** @param millis how long it lasts */
    private record Round(Message message, When when, Fault fault, long millis) {
        Appliance at(Pair pair) {
            Appliance sender = pair.appliance(message.sender);
            return when == When.SENDS ? sender : pair.other(sender);
        }

        void begins(Pair pair) {
            switch (fault) {
                case LINK_CUT -> pair.cutLink();
                case GIVER_KILLED -> pair.b.kill();
                case RECEIVER_KILLED -> pair.a.kill();
                case GIVER_FROZEN -> pair.b.freeze();
                case RECEIVER_FROZEN -> pair.a.freeze();
                case CLOCKS_JUMP -> {
                    pair.a.clock("-1h");
                    pair.b.clock("+1h");
                }
            }
        }

        void ends(Pair pair) {
            switch (fault) {
                case LINK_CUT -> pair.mendLink();
                case GIVER_KILLED -> pair.b.start();
                case RECEIVER_KILLED -> pair.a.start();
                case GIVER_FROZEN -> pair.b.thaw();
                case RECEIVER_FROZEN -> pair.a.thaw();
                case CLOCKS_JUMP -> pair.all.forEach(one -> one.clock("+0"));
            }
        }
    }

    private Pairs pairs;

    @BeforeAll
    void in(@TempDir Path folder) {
        pairs = new Pairs(() -> {
            Pair pair = Pair.off(folder.resolve("pair-" + System.nanoTime()));
            pair.all.forEach(Appliance::holdable);
            pair.serve();
            return pair;
        });
    }

    @AfterAll
    void end() {
        pairs.close();
    }

    private static Stream<Round> rounds(Random random) {
        List<Round> all = new ArrayList<>();
        for (Message message : Message.values()) {
            for (When when : When.values()) {
                for (Fault fault : Fault.values()) {
                    // a permit lasts for 15 s; who is cut off for longer than that is the operator's call
                    boolean outlasts = fault.name().endsWith("FROZEN") && random.nextInt(4) == 0;
                    all.add(new Round(message, when, fault, outlasts ? 19_000 : 200 + random.nextInt(4000)));
                }
            }
        }
        all.removeIf(round -> !round.fault().isPossible());
        Collections.shuffle(all, random);
        return CrashRound.asked(all, ROUNDS);
    }

    @TestFactory
    @Execution(ExecutionMode.CONCURRENT)
    Stream<DynamicTest> neverDoTwoServe() {
        long seed = CrashRound.seed();
        return rounds(new Random(seed))
                .map(round -> DynamicTest.dynamicTest(
                        "seed " + seed + ": " + round, () -> pairs.play(pair -> play(pair, round))));
    }

    private static void play(Pair pair, Round round) {
        if (round.fault() == Fault.CLOCKS_JUMP) {
            pair.all.forEach(Appliance::kill);
            pair.all.forEach(one -> one.clock("+0"));
        }
        pair.normal();
        pair.failedOver();
        pair.write("records", round.toString());
        if (round.message() == Message.NOT_OPENED) {
            pair.fault(pair.a, "open-interface", "apply before fail");
        }
        round.at(pair).holdAt(round.when(), round.message().type);
        try (WireWatch watch = WireWatch.of(pair)) {
            CompletableFuture<Reply> undo = pair.b.typed("undo", Pair.GROUP);
            pair.until("that message", () -> round.at(pair).isHeld());
            round.begins(pair);
            round.at(pair).letGo();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(round.millis()));
            round.ends(pair);
            Reply reply = undo.orTimeout(90, TimeUnit.SECONDS).join();
            System.out.println(round + ": " + reply.exit());
            assertThat(reply.exit())
                    .as("%s: %s", round, reply)
                    .isIn(round.fault() == Fault.GIVER_KILLED ? List.of(6) : List.of(0, 4, 5));
            pair.until("one serves, the other stands by", pair::isSettled);
            assertThat(watch.worst()).as("%s: %s", round, reply).isEqualTo(1);
        }
        assertThat(pair.read("records")).isEqualTo(round.toString());
    }

    /** The receiver's host answers, and its agent does not: whether it opened only its operator can see. */
    @Test
    void whereNothingCanBeKnownAnOperatorEndsTheWaiting() {
        pairs.play(pair -> {
            pair.normal();
            pair.failedOver();
            pair.write("records", "written on b");
            pair.a.holdAt(Hold.When.HEARS, GroupMessage.Permit.class);
            CompletableFuture<Reply> undo = pair.b.typed("undo", Pair.GROUP);
            pair.until("the permit", pair.a::isHeld);
            pair.a.kill();
            Reply reply = undo.orTimeout(90, TimeUnit.SECONDS).join();
            assertThat(reply.exit()).as("%s", reply).isEqualTo(5);
            assertThat(reply.text()).contains("cannot determine whether a took over", "sfo resolve " + Pair.GROUP);
            assertThat(pair.group(pair.b).path("waiting").asText()).contains("sfo resolve " + Pair.GROUP);
            assertThat(pair.onTheWire()).isEmpty();

            pair.b.must("resolve", Pair.GROUP, "--reason", "nothing is served on a");
            pair.until("b serves", Duration.ofSeconds(20), () -> pair.serves(pair.b));
            pair.a.letGo();
            pair.a.start();
            pair.until("a stands by", pair::isSettled);
            assertThat(pair.onTheWire()).containsExactly("b");
            assertThat(pair.read("records")).isEqualTo("written on b");
        });
    }
}
