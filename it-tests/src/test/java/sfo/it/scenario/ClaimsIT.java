package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.harness.Appliance;
import sfo.it.harness.Pair;
import sfo.it.harness.Reply;
import sfo.it.harness.WireWatch;
import sfo.testing.LongTest;

/** I1, I7 where some know less of the claims than others, or two operators made one each. */
@Tag("I1")
@Tag("I7")
@Timeout(400)
@LongTest
class ClaimsIT {
    private static JsonNode claim(Pair all, Appliance one) {
        return all.group(one).path("claim");
    }

    /** Two operators, cut apart, have each said that theirs is to serve: no agent chooses. */
    @Test
    void twoOfOneGenerationAreAnOperatorsToResolve(@TempDir Path folder) {
        try (Pair pair = Pair.off(folder)) {
            pair.all.forEach(Appliance::start);
            pair.createGroup("--lease", "4");
            pair.normal();
            pair.write("records", "on both");
            pair.cutLink();
            pair.until(
                    "b takes over",
                    () -> pair.serves(pair.b)
                            || pair.b
                                            .sfo("failover", Pair.GROUP, "--accept-loss")
                                            .exit()
                                    == 0);
            pair.write("records", "written on b");
            pair.cutPower(pair.a);
            pair.a.start();
            pair.until(
                    "a waits",
                    () -> !pair.group(pair.a).path("waiting").asText().isEmpty());
            pair.a.must("resume", Pair.GROUP, "--reason", "b is off, I think");
            assertThat(claim(pair, pair.a).path("generation"))
                    .isEqualTo(claim(pair, pair.b).path("generation"));

            pair.mendLink();
            for (Appliance one : pair.all) {
                pair.until(
                        one.name() + " says that there are two",
                        () -> pair.group(one)
                                .path("waiting")
                                .asText()
                                .contains("should be active, run: sfo resolve " + Pair.GROUP));
            }
            pair.until("nothing passes where two would", () -> pair.onTheWire().isEmpty());
            assertThat(pair.serves(pair.a) && pair.serves(pair.b))
                    .as("nobody let go")
                    .isTrue();

            pair.b.must("resolve", Pair.GROUP, "--reason", "b is the one");
            pair.until("b alone serves", () -> pair.onTheWire().equals(List.of("b")) && !pair.serves(pair.a));
            assertThat(pair.read("records")).isEqualTo("written on b");
        }
    }

    /** Of five, a and e miss b's claim: with whomever they meet first, nobody serves by the older one. */
    @Test
    void ofFiveTwoMissedTheLastClaim(@TempDir Path folder) {
        try (Pair five = Pair.off(folder, "a", "b", "c", "d", "e")) {
            Appliance c = five.appliance("c");
            Appliance d = five.appliance("d");
            Appliance e = five.appliance("e");
            five.all.forEach(Appliance::start);
            five.createEmptyGroup();
            five.until("e stands by", () -> five.state(e).equals("STANDING_BY"));
            e.terminate();
            five.cutPower(five.a);
            five.b.must("failover", Pair.GROUP);
            String last = claim(five, five.b).toString();

            // those who know of it are away, but for d
            five.cutPower(five.b);
            c.terminate();
            try (WireWatch watch = WireWatch.of(five)) {
                d.terminate();
                five.a.start();
                e.start();
                five.until(
                        "both are back",
                        () -> five.state(e).equals("STANDING_BY")
                                && !five.group(five.a).path("waiting").asText().isEmpty());
                assertThat(claim(five, five.a).toString()).isNotEqualTo(last);
                Reply two = e.sfo("failover", Pair.GROUP, "--from", "a");
                assertThat(two.exit())
                        .as("a lives, and two of five are no majority: %s", two)
                        .isEqualTo(3);

                d.start();
                five.until(
                        "a and e have learnt it",
                        () -> claim(five, five.a).toString().equals(last)
                                && claim(five, e).toString().equals(last));
                assertThat(watch.everHeld()).isEmpty();
            }
            // with the votes of both; they themselves have no backup of what b served
            assertThat(e.sfo("failover", Pair.GROUP).codes()).contains("NO-BACKUP");
            five.until(
                    "three of five take over from b",
                    () -> five.serves(d) || d.sfo("failover", Pair.GROUP).exit() == 0);
            assertThat(five.onTheWire()).containsExactly("d");
            five.b.start();
            c.start();
            five.until(
                    "all know of d's claim",
                    () -> five.all.stream().allMatch(one -> claim(five, one).equals(claim(five, d))));
            assertThat(five.onTheWire()).containsExactly("d");
        }
    }
}
