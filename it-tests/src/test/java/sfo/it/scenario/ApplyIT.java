package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.harness.Pair.GROUP;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.harness.Pair;
import sfo.it.harness.Reply;

/** A group that is created and changed from a file. */
@Timeout(300)
class ApplyIT {
    private static final String FIRST = """
            group = web
            members = [ a, b ]
            interfaces = [ { addresses = [ "10.77.0.100/24" ], gateways = [ "10.77.0.254" ], nics { a = eth0, b = eth0 } } ]
            volumes = [ { name = tank, size = 128M } ]
            shares = [
              { name = n, protocol = nfs }
              { name = s, protocol = smb, guest = true }
              { name = docs, protocol = smb, path = "team/docs" }
            ]
            targets = [ { name = vm, luns = [ { size = 16M }, { size = 16M } ] } ]
            auto-services = [ { name = weekly, kind = scrub, at = "0 4 * * 0" } ]
            """;
    private static final String SECOND = FIRST.replace("  { name = docs, protocol = smb, path = \"team/docs\" }\n", "")
                    .replace("guest = true", "guest = true, clients = [ \"10.77.0.0/24\" ]")
                    .replace(
                            "\"10.77.0.100/24\" ]",
                            "\"10.77.0.100/24\", \"10.77.0.101/24\" ], mac = \"02:00:00:00:00:07\"")
                    .replace(
                            "luns = [ { size = 16M }, { size = 16M } ]",
                            "clients = [ \"10.77.0.5\" ], luns = [ { size = 16M } ]")
                    .replace("0 4 * * 0\"", "0 5 * * 0\", disabled = true")
            + "nfs-lease = 30, durability = relaxed\n";

    @TempDir
    Path folder;

    private String[] apply(String text, String... options) throws IOException {
        Path file = Files.writeString(folder.resolve("web.conf"), text);
        return Stream.concat(Stream.of("apply", file.toString(), "-y"), Stream.of(options))
                .toArray(String[]::new);
    }

    private static boolean changed(Reply reply) {
        return reply.json().at("/body/changed").asBoolean();
    }

    private static List<String> actions(Reply reply) {
        return reply.json().findValuesAsText("action");
    }

    @Test
    void aFileCreatesAGroupAndKeepsItUpToDate() throws IOException {
        try (Pair pair = Pair.off(folder)) {
            pair.all.forEach(appliance -> appliance.start());
            pair.until("all agents answer", Duration.ofMinutes(2), pair::allUp);
            assertThat(pair.a
                            .sfo(apply(FIRST + "lease = 1"))
                            .json()
                            .at("/body/problems/0/line")
                            .asInt())
                    .isEqualTo(12);
            assertThat(changed(pair.a.must(apply(FIRST, "--dry-run")))).isTrue();
            assertThat(pair.a.sfo("export", GROUP).codes()).containsExactly("NOT-FOUND");

            String[] first = apply(FIRST);
            pair.b.sfo(first); // A member on a busy machine may be too slow to agree at first.
            pair.b.must(first);
            pair.normal();
            pair.write("records", "kept");
            assertThat(actions(pair.a.must(first))).isEmpty();
            assertThat(pair.a.sfo("share", "create", GROUP, "s", "--smb").codes())
                    .containsExactly("ALREADY-EXISTS");
            assertThat(pair.a
                            .sfo("cdp", "create", GROUP + "/tank", "--size", "64M")
                            .codes())
                    .containsExactly("ALREADY-EXISTS");
            assertThat(pair.a.sfo("target", "destroy", GROUP, "none", "-y").codes())
                    .containsExactly("NOT-FOUND");

            assertThat(changed(pair.b.must(apply(SECOND)))).isTrue();
            Reply again = pair.a.must(apply(SECOND));
            assertThat(changed(again)).isFalse();
            assertThat(actions(again)).containsExactly("KEEP", "KEEP");
            assertThat(actions(pair.a.must(apply(SECOND, "--prune")))).containsExactly("REMOVE", "REMOVE");

            String export = pair.a.must("export", GROUP).out();
            assertThat(actions(pair.a.must(apply(export, "--prune")))).isEmpty();
            assertThat(pair.read("records")).isEqualTo("kept");

            pair.normal();
            pair.until(
                    "the group has moved",
                    () -> pair.a.sfo("move", GROUP, "--to", "b", "-y").exit() == 0);
            assertThat(pair.state(pair.b)).isEqualTo("FAILED_OVER");
            assertThat(pair.group(pair.b).path("moved").asBoolean()).isTrue();
            assertThat(pair.a.must("history", GROUP).json().findValuesAsText("moved"))
                    .containsExactly("true");
            assertThat(actions(pair.b.must(apply(export)))).isEmpty();
        }
    }
}
