package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.harness.Appliance;
import sfo.it.harness.Hold;
import sfo.it.harness.Pair;
import sfo.it.harness.Reply;
import sfo.it.harness.WallClock;
import sfo.it.harness.WireWatch;
import sfo.protocol.peer.GroupMessage;
import sfo.testing.HostTest;
import sfo.testing.Invariants;
import sfo.testing.LongTest;

/** I1, I4, I7 where wall clocks are an hour off, or jump: leases and permits never look at them. */
@Tag("I1")
@Tag("I4")
@Tag("I7")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
@LongTest
@HostTest
class ClockIT {
    private static final Duration LEASE = Duration.ofSeconds(5);

    private Pair pair;

    @BeforeAll
    void aServesByALease(@TempDir Path folder) {
        WallClock.assumePossible();
        pair = Pair.off(folder);
        pair.all.forEach(Appliance::holdable);
        pair.all.forEach(one -> one.clock("+0"));
        pair.all.forEach(Appliance::start);
        pair.createGroup("--lease", String.valueOf(LEASE.toSeconds()));
    }

    @BeforeEach
    void allIsWell() {
        pair.all.forEach(one -> one.clock("+0"));
        pair.normal();
        // what is dated by the clock as it was has been dated anew
        pair.until("they hear one another at this hour", () -> pair.all.stream().noneMatch(this::isOff));
    }

    @AfterAll
    void end() {
        if (pair != null) {
            pair.close();
        }
    }

    private boolean isOff(Appliance appliance) {
        return WallClock.isOff(appliance.must("members").json());
    }

    private void servesForLongerThanALease(String appliance) {
        Callable<Boolean> serves = () -> pair.onTheWire().equals(List.of(appliance));
        pair.until(appliance + " serves", serves);
        Invariants.holdsFor(LEASE.plusSeconds(3), appliance + " renews its lease", serves);
    }

    @ParameterizedTest
    @ValueSource(strings = {"+1h", "-1h"})
    void oneThatReturnsWithItStandsByAndGetsTheGroupBackAndMayFailAgain(String offset) {
        pair.write("records", "acknowledged");
        pair.cutPower(pair.a);
        pair.b.must("failover", Pair.GROUP);
        pair.write("records", "on b");
        try (WireWatch watch = WireWatch.of(pair)) {
            pair.a.clock(offset);
            pair.a.start();
            pair.until("one view", pair::allUp);
            pair.until("a mirrors for b", () -> pair.replicating(pair.a, "SECONDARY"));
            pair.until("the clock of a is off", () -> isOff(pair.a));
            assertThat(pair.state(pair.a)).isEqualTo("STANDING_BY");
            servesForLongerThanALease("b");
            assertThat(pair.serves(pair.a)).isFalse();
            assertThat(watch.everHeld()).containsExactly("b");
        }
        for (Appliance one : pair.all) {
            assertThat(one.sfo("check", Pair.GROUP).exit())
                    .as("check on %s", one.name())
                    .isZero();
            assertThat(one.client("status", Pair.GROUP).out())
                    .as("ages are told on %s", one.name())
                    .doesNotContainPattern("-\\d+[smh]\\b");
        }
        assertThat(pair.b.must("members").json().findValuesAsText("lastSeen"))
                .as("by the clock of b")
                .isNotEmpty()
                .allSatisfy(seen ->
                        assertThat(Instant.parse(seen)).isBetween(Instant.now().minusSeconds(600), Instant.now()));

        pair.until("b may give it back", pair::mayGoHome);
        pair.b.must("undo", Pair.GROUP);
        assertThat(pair.onTheWire()).containsExactly("a");
        assertThat(pair.read("records")).isEqualTo("on b");
        servesForLongerThanALease("a");
        pair.write("records", "on a, whose clock is off");
        pair.until("b has everything", pair::isNormal);
        pair.a.must("backup", "now");

        pair.cutPower(pair.a);
        Reply again = pair.b.sfo("failover", Pair.GROUP);
        assertThat(again.exit()).as("nothing is lossy: %s", again).isZero();
        assertThat(pair.onTheWire()).containsExactly("b");
        assertThat(pair.read("records")).isEqualTo("on a, whose clock is off");
    }

    /** NTP sets the survivor's clock when the other one is dead already: that does not live again by it. */
    @ParameterizedTest
    @ValueSource(strings = {"+1h", "-1h"})
    void oneThatJumpsAfterADeathIsNoSignOfLife(String offset) {
        pair.write("records", offset);
        pair.cutPower(pair.a);
        pair.until(
                "a is known to be dead",
                () -> pair.b.sfo("failover", Pair.GROUP, "--dry-run").exit() == 0);
        pair.b.clock(offset);
        Reply reply = pair.b.sfo("failover", Pair.GROUP);
        assertThat(reply.exit()).as("%s", reply).isZero();
        assertThat(pair.onTheWire()).containsExactly("b");
        assertThat(pair.read("records")).isEqualTo(offset);
    }

    /** With a permit on its way, the giver's ahead and the receiver's back, or the other way round. */
    @ParameterizedTest
    @ValueSource(strings = {"+1h", "-1h"})
    void thoseThatJumpWhileTheGroupIsHandedBack(String offset) throws Exception {
        pair.failedOver();
        pair.write("records", offset);
        pair.a.holdAt(Hold.When.HEARS, GroupMessage.Permit.class);
        try (WireWatch watch = WireWatch.of(pair)) {
            CompletableFuture<Reply> undo = pair.b.typed("undo", Pair.GROUP);
            pair.until("the permit", pair.a::isHeld);
            pair.b.clock(offset);
            pair.a.clock(offset.equals("+1h") ? "-1h" : "+1h");
            pair.a.letGo();
            Reply reply = undo.get(90, TimeUnit.SECONDS);
            assertThat(reply.exit()).as("%s", reply).isZero();
            servesForLongerThanALease("a");
            pair.until("both clocks are off", () -> pair.all.stream().allMatch(this::isOff));
            assertThat(watch.worst()).isEqualTo(1);
        }
        assertThat(pair.read("records")).isEqualTo(offset);
    }
}
