package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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

/** Who is a member of a group changes: by agreement, or by an operator's word where those who would have to agree are gone. */
@Tag("I1")
@Timeout(400)
class MembersIT {
    private static void make(Pair all, String... members) {
        all.all.forEach(Appliance::start);
        all.until("one view", Duration.ofMinutes(2), all::allUp);
        List<String> words = new ArrayList<>(List.of("group", "create", Pair.GROUP, "--home", "a"));
        for (String member : members) {
            words.addAll(List.of("--member", member, "--nic", member + "=eth0"));
        }
        words.addAll(List.of("--address", Pair.ADDRESS + "/24", "--gateway", "10.77.0.254", "-y"));
        all.a.must(words.toArray(String[]::new));
    }

    private static List<String> members(Pair all, Appliance by) {
        List<String> names = new ArrayList<>();
        all.group(by).path("definition").path("members").forEach(name -> names.add(name.asText()));
        return names;
    }

    @Test
    @Tag("I4")
    @LongTest
    void oneThatBurntDownIsReplacedAndWhoeverReplacedItHasEverything(@TempDir Path folder) {
        try (Pair all = Pair.off(folder, "a", "b", "c")) {
            make(all, "a", "b");
            all.a.must("cdp", "create", Pair.GROUP + "/tank", "--size", "64M");
            all.a.must("share", "create", Pair.GROUP, "n", "--nfs", "--volume", "tank");
            all.until("b has everything", () -> all.replicating(all.b, "SECONDARY"));
            all.until("b would take over", () -> all.b.sfo("check", Pair.GROUP).exit() == 0);
            all.write("records", "before");
            Appliance c = all.appliance("c");

            all.cutPower(all.a);
            all.b.must("failover", Pair.GROUP);
            Reply refused = all.b.sfo("group", "replace", Pair.GROUP, "a", "c", "-y");
            assertThat(refused.exit()).as("%s", refused).isEqualTo(3);
            assertThat(refused.codes()).containsExactly("NO-MAJORITY");
            assertThat(members(all, all.b)).containsExactly("a", "b");

            all.b.must("group", "replace", Pair.GROUP, "a", "c", "--override", "a burnt down", "-y");
            assertThat(members(all, all.b)).containsExactly("c", "b");
            assertThat(all.group(all.b).path("reasons").findValuesAsText("text"))
                    .anyMatch(text -> text.contains("a burnt down"));
            all.b.must("resolve", Pair.GROUP);
            all.write("records", "on b");
            all.until("c has everything", () -> all.replicating(c, "SECONDARY") && all.replicating(all.b, "PRIMARY"));

            try (WireWatch watch = WireWatch.of(all)) {
                all.a.start();
                all.until("one view", Duration.ofMinutes(2), all::allUp);
                all.until("a knows that it is no member", () -> all.group(all.a).isMissingNode());
                assertThat(all.a.sfo("failover", Pair.GROUP).exit()).isEqualTo(2);
                all.until(
                        "it may go home",
                        () -> all.b.sfo("undo", Pair.GROUP, "--dry-run").exit() == 0);
                all.b.must("undo", Pair.GROUP);
                assertThat(watch.worst()).isLessThanOrEqualTo(1);
                assertThat(watch.everHeld()).containsExactlyInAnyOrder("b", "c");
            }
            assertThat(all.onTheWire()).containsExactly("c");
            assertThat(all.state(c)).isIn("NORMAL", "DEGRADED");
            assertThat(all.read("records")).isEqualTo("on b");
        }
    }

    @Test
    @LongTest
    void whoIsCutOffIsReplacedByTheMajorityAndTheMinorityReplacesNobody(@TempDir Path folder) {
        try (Pair all = Pair.off(folder, "a", "b", "c", "d")) {
            make(all, "a", "b", "c");
            Appliance c = all.appliance("c");
            Appliance d = all.appliance("d");
            all.until("c stands by", () -> all.state(c).equals("STANDING_BY"));
            try (WireWatch watch = WireWatch.of(all)) {
                c.unplug();
                all.a.must("group", "replace", Pair.GROUP, "c", "d", "-y");
                assertThat(members(all, all.a)).containsExactly("a", "b", "d");
                all.until("d stands by", () -> all.state(d).equals("STANDING_BY"));
                assertThat(c.sfo("failover", Pair.GROUP).exit()).isEqualTo(3);
                c.plug();
                all.until("c knows that it is no member", () -> all.group(c).isMissingNode());

                all.a.unplug();
                all.until(
                        "a hears nobody",
                        () -> all.group(all.a).path("reasons").findValuesAsText("code").stream()
                                        .filter("MEMBER-SILENT"::equals)
                                        .count()
                                == 2);
                Reply alone = all.a.sfo("group", "remove", Pair.GROUP, "d", "-y");
                assertThat(alone.exit()).as("%s", alone).isEqualTo(3);
                assertThat(alone.codes()).containsExactly("NO-MAJORITY");
                all.a.plug();
                all.until("a hears all", () -> all.state(all.a).equals("NORMAL"));
                all.a.must("group", "remove", Pair.GROUP, "d", "-y");
                assertThat(members(all, all.a)).containsExactly("a", "b");
                all.until("d knows", () -> all.group(d).isMissingNode());
                assertThat(watch.everHeld()).containsExactly("a");
            }
        }
    }
}
