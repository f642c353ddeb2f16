package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Hold;
import sfo.it.harness.Reply;
import sfo.it.harness.WallClock;
import sfo.it.harness.WireWatch;
import sfo.protocol.peer.GroupMessage;
import sfo.testing.HostTest;
import sfo.testing.Invariants;
import sfo.testing.LongTest;

/** Tests that leases and permits still work when wall clocks are an hour off or jump. */
@Tag("I1")
@Tag("I4")
@Tag("I7")
@LongTest
@HostTest
class ClockIT extends Scenario {
    private static final Duration LEASE = Duration.ofSeconds(5);

    @BeforeEach
    void serveWithALease() {
        WallClock.assumePossible();
        reuse(simulatedHosts().group("--lease " + LEASE.toSeconds()).beforeStart(created -> {
            created.nodes().forEach(Hold::install);
            resetClocks(created);
        }));
        cluster.closeAtEnd(() -> resetClocks(cluster));
        until("all timestamps are current", () -> !isOff(a) && !isOff(b));
    }

    private static void resetClocks(Cluster cluster) {
        cluster.nodes().forEach(node -> node.setClock(Duration.ZERO));
    }

    private static boolean isOff(Node node) {
        return WallClock.isOff(node.sfo.must("members").json());
    }

    private void assertRenewsItsLease(Node active) {
        Callable<Boolean> serves = () -> embedded().answering().equals(List.of(active));
        until(active + " serves", serves);
        Invariants.holdsFor(LEASE.plusSeconds(3), active + " renews its lease", serves);
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT1H", "-PT1H"})
    void homeReturnsWithAWrongClockServesAndFailsAgain(Duration offset) {
        embedded().failOver();
        embedded().write("on b");
        WireWatch watch = embedded().watch();
        a.setClock(offset);
        embedded().prepareUndo();
        until("the clock of a is off", () -> isOff(a));
        assertThat(a.sfo.status().state()).isEqualTo("STANDING_BY");
        assertRenewsItsLease(b);
        assertThat(a.sfo.status().serves()).isFalse();
        watch.assertOneAtATime(b);

        for (Node node : cluster.nodes()) {
            node.sfo.must("check demo");
            assertThat(node.sfo.text("status demo")).as("no age is negative").doesNotContainPattern("-\\d+[smh]\\b");
        }
        assertThat(b.sfo.must("members").json().findValuesAsText("lastSeen"))
                .isNotEmpty()
                .map(Instant::parse)
                .allSatisfy(seen -> assertThat(seen).isBetween(Instant.now().minusSeconds(600), Instant.now()));

        b.sfo.whenReady("undo demo");
        embedded().assertServes(a, "on b");
        assertRenewsItsLease(a);
        embedded().write("on a");
        embedded().awaitNormal();
        a.sfo.must("backup now");
        embedded().failOver();
        embedded().assertServes(b, "on a");
    }

    /** NTP sets the survivor's clock after the power cut. */
    @ParameterizedTest
    @ValueSource(strings = {"PT1H", "-PT1H"})
    void jumpDoesNotMakeADeadPeerSeemAlive(Duration offset) {
        embedded().write(offset.toString());
        a.cutPower();
        b.sfo.awaitDryRun("failover demo");
        b.setClock(offset);
        b.sfo.must("failover demo");
        embedded().assertServes(b, offset.toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT1H", "-PT1H"})
    void clocksJumpApartWhileAPermitIsInTransit(Duration offset) {
        embedded().failOver();
        embedded().prepareUndo();
        embedded().write(offset.toString());
        Hold.next(a, Hold.When.RECEIVES, GroupMessage.Permit.class);
        WireWatch watch = embedded().watch();
        CompletableFuture<Reply> undo = b.sfo.begin("undo demo");
        Hold.awaitHeld(a);
        b.setClock(offset);
        a.setClock(offset.negated());
        Hold.release(a);

        assertThat(undo.join().exit()).as("%s", undo.join()).isZero();
        assertRenewsItsLease(a);
        until("both clocks are off", () -> isOff(a) && isOff(b));
        watch.assertOneAtATime(a, b);
        embedded().assertServes(a, offset.toString());
    }
}
