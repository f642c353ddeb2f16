package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.harness.CrashRound;
import sfo.it.harness.Hold;
import sfo.it.harness.Reply;
import sfo.it.harness.WallClock;
import sfo.it.harness.WireWatch;
import sfo.protocol.peer.GroupMessage;
import sfo.testing.LongTest;

/** While b hands the group back to a, a fault begins exactly when one of the protocol's messages is sent or received. */
@Tag("I1")
@Tag("I2")
@Tag("I4")
@LongTest
@Execution(ExecutionMode.CONCURRENT)
class HandOverMessagesIT extends Scenario {
    enum Message {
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

    enum Disruption {
        LINK_CUT,
        GIVER_KILLED,
        RECEIVER_KILLED,
        GIVER_FROZEN,
        RECEIVER_FROZEN,
        CLOCKS_JUMP
    }

    record Round(long seed, Message message, Hold.When when, Disruption disruption, long millis) {}

    @BeforeEach
    void serveGroup() {
        reuse(simulatedHosts().beforeStart(created -> created.nodes().forEach(Hold::install)));
    }

    static Stream<Round> rounds() {
        long seed = CrashRound.seed();
        Random random = new Random(seed);
        List<Round> all = new ArrayList<>();
        for (Message message : Message.values()) {
            for (Hold.When when : Hold.When.values()) {
                for (Disruption disruption : Disruption.values()) {
                    // Only a freeze may outlast the 15 s permit, because a partition that long would need an operator.
                    boolean outlasts = disruption.name().endsWith("FROZEN") && random.nextInt(4) == 0;
                    all.add(new Round(seed, message, when, disruption, outlasts ? 19_000 : 200 + random.nextInt(4000)));
                }
            }
        }
        all.removeIf(round -> round.disruption() == Disruption.CLOCKS_JUMP && !WallClock.canBeSet());
        Collections.shuffle(all, random);
        return CrashRound.asked(all, 1);
    }

    @ParameterizedTest
    @MethodSource("rounds")
    void twoAppliancesNeverServeAtOnce(Round round) throws InterruptedException {
        System.out.println(round); // Print the round, because test reports identify an invocation only by its number.
        if (round.disruption() == Disruption.CLOCKS_JUMP) {
            cluster.nodes().forEach(Node::killAgent);
            skewClocks(Duration.ZERO);
            cluster.restore();
        }
        embedded().failOver();
        embedded().prepareUndo();
        embedded().write(round.toString());
        if (round.message() == Message.NOT_OPENED) {
            a.failStep("open-interface", "apply before fail");
        }
        Node sender = cluster.node(round.message().sender);
        Node held = round.when() == Hold.When.SENDS ? sender : cluster.peerOf(sender);
        Hold.next(held, round.when(), round.message().type);

        WireWatch watch = embedded().watch();
        CompletableFuture<Reply> undo = b.sfo.begin("undo demo");
        Hold.awaitHeld(held);
        begin(round.disruption());
        Hold.release(held);
        Thread.sleep(round.millis());
        end(round.disruption());

        assertThat(undo.join().exit())
                .as("%s: %s", round, undo.join())
                .isIn(round.disruption() == Disruption.GIVER_KILLED ? List.of(6) : List.of(0, 4, 5));
        embedded().assertServes(embedded().awaitSettled(), round.toString());
        watch.assertOneAtATime(a, b);
    }

    private void begin(Disruption disruption) {
        switch (disruption) {
            case LINK_CUT -> cluster.network().partition(a, b);
            case GIVER_KILLED -> b.killAgent();
            case RECEIVER_KILLED -> a.killAgent();
            case GIVER_FROZEN -> b.freeze();
            case RECEIVER_FROZEN -> a.freeze();
            case CLOCKS_JUMP -> skewClocks(Duration.ofHours(1));
        }
    }

    private void end(Disruption disruption) {
        switch (disruption) {
            case LINK_CUT -> cluster.network().heal();
            case GIVER_KILLED -> b.start();
            case RECEIVER_KILLED -> a.start();
            case GIVER_FROZEN -> b.thaw();
            case RECEIVER_FROZEN -> a.thaw();
            case CLOCKS_JUMP -> skewClocks(Duration.ZERO);
        }
    }

    private void skewClocks(Duration offset) {
        a.setClock(offset.negated());
        b.setClock(offset);
    }

    /** The receiver's host responds and its agent does not, so only an operator can tell whether it serves. */
    @Test
    void operatorResolvesAnUnknownOutcome() {
        embedded().failOver();
        embedded().prepareUndo();
        embedded().write("on b");
        Hold.next(a, Hold.When.RECEIVES, GroupMessage.Permit.class);
        CompletableFuture<Reply> undo = b.sfo.begin("undo demo");
        Hold.awaitHeld(a);
        a.killAgent();
        Hold.release(a);

        assertThat(undo.join().exit()).as("%s", undo.join()).isEqualTo(5);
        assertThat(undo.join().text()).contains("cannot determine whether a took over", "sfo resolve demo");
        assertThat(b.sfo.status().waiting()).contains("sfo resolve demo");
        assertThat(embedded().answering()).isEmpty();

        b.sfo.must("resolve demo --reason", "nothing is served on a");
        b.sfo.awaitServing();
        a.start();
        embedded().awaitSettled();
        embedded().assertServes(b, "on b");
    }
}
