package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.harness.Pair.GROUP;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.harness.Appliance;
import sfo.it.harness.FreshSite;
import sfo.it.harness.Pair;
import sfo.it.harness.Reply;
import sfo.testing.LongTest;

/** Three fresh appliances are set up with {@code sfo init} and {@code sfo join}. No file is edited or copied. */
@LongTest
@Timeout(600)
class JoinIT {
    @TempDir
    Path directory;

    @Test
    void freshAppliancesJoinServeAndFailOver() throws Exception {
        try (FreshSite site = new FreshSite(directory)) {
            Pair pair = site.pair;
            Appliance a = pair.a;
            Appliance b = pair.b;
            Appliance c = site.c;
            String first = token(site.setUp(a, "init", "--ping-target=10.77.0.254", "--ping-target=10.78.0.254"));
            String settingsOfA = Files.readString(site.settings(a));
            a.start();
            pair.until("a runs alone", () -> a.sfo("status").exit() == 0);
            Reply brief = a.must("token", "create", "--valid", "1s");
            String second = token(a.must("token", "create"));

            assertRefused(
                    site.setUp(b, "join", first.replaceFirst("-[0-9a-f]{64}@", "-" + "0".repeat(64) + "@")), "pins");
            assertDone(site.setUp(b, "join", first));
            assertRefused(site.setUp(c, "join", first), "already used");
            Instant expiry =
                    Instant.parse(brief.json().path("body").path("expires").asText());
            pair.until("the token has expired", () -> Instant.now().isAfter(expiry));
            assertRefused(site.setUp(c, "join", token(brief)), "expired");
            assertThat(site.settings(c)).doesNotExist();

            b.start();
            pair.createGroup();
            pair.until("a serves and b is ready", pair::isNormal);
            pair.write("records", "before the failover");
            assertThat(b.sfo("token", "create").text()).contains("does not issue join tokens");

            // b misses the join, and learns of c afterwards.
            b.terminate();
            assertDone(site.setUp(c, "join", second, "--witness"));
            c.start();
            b.start();
            pair.until(
                    "all three know each other",
                    () -> Stream.of(a, b, c)
                            .allMatch(one -> Pair.allUp(one)
                                    && Set.copyOf(one.sfo("members").json().findValuesAsText("appliance"))
                                            .equals(Set.of("a", "b", "c"))));
            pair.until(
                    "c votes",
                    () -> a.sfo("group", "set", GROUP, "--witness", "c", "-y").exit() == 0);
            pair.until("b is ready again", pair::isNormal);
            assertThat(site.settings(a)).hasContent(settingsOfA);
            assertThat(a.said()).doesNotContain("restarting the actor system");

            pair.cutPower(a);
            b.must("failover", GROUP);
            assertThat(pair.onTheWire()).containsExactly("b");
            assertThat(pair.read("records")).isEqualTo("before the failover");
            assertThat(b.sfo("switch", "group", "members").json().path("body").findValuesAsText("outcome"))
                    .containsExactly("UNREACHABLE", "ANSWERED", "ANSWERED");

            a.start();
            pair.until("a is ready", pair::mayGoHome);
            b.must("undo", GROUP);
            assertThat(pair.onTheWire()).containsExactly("a");
            assertThat(pair.read("records")).isEqualTo("before the failover");
        }
    }

    private static String token(Reply reply) {
        assertDone(reply);
        return reply.json().path("body").path("token").asText();
    }

    private static void assertDone(Reply reply) {
        assertThat(reply.exit()).as("%s", reply).isZero();
    }

    private static void assertRefused(Reply reply, String why) {
        assertThat(reply.exit()).as("%s", reply).isEqualTo(3);
        assertThat(reply.text()).contains(why);
    }
}
