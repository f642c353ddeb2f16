package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Reply;
import sfo.testing.LongTest;

/** A group that is created and changed from a file. */
@LongTest
class ApplyIT extends Scenario {
    private static final String FIRST = """
            group = demo
            members = [ a, b ]
            interfaces = [ { addresses = [ "10.77.0.100/24" ], gateways = [ "10.77.0.254" ], nics { a = eth0, b = eth0 } } ]
            volumes = [ { name = tank, size = 128M } ]
            shares = [
              { name = n, protocol = nfs, clients = [ "10.77.0.0/24" ] }
              { name = s, protocol = smb, guest = true }
              { name = docs, protocol = smb, path = "team/docs" }
            ]
            targets = [ { name = vm, everyone = true, luns = [ { size = 16M }, { size = 16M } ] } ]
            auto-services = [ { name = weekly, kind = scrub, at = "0 4 * * 0" } ]
            """;
    private static final String SECOND = FIRST.replace("  { name = docs, protocol = smb, path = \"team/docs\" }\n", "")
                    .replace("guest = true", "guest = true, clients = [ \"10.77.0.0/24\" ]")
                    .replace(
                            "\"10.77.0.100/24\" ]",
                            "\"10.77.0.100/24\", \"10.77.0.101/24\" ], mac = \"02:00:00:00:00:07\"")
                    .replace(
                            "everyone = true, luns = [ { size = 16M }, { size = 16M } ]",
                            "clients = [ \"10.77.0.5\" ], luns = [ { size = 16M } ]")
                    .replace("0 4 * * 0\"", "0 5 * * 0\", disabled = true")
            + "nfs-lease = 30, durability = relaxed\n";

    /** Writes the file, and returns the command that applies it. */
    private String apply(String text) throws IOException {
        return "apply -y " + Files.writeString(cluster.folder().resolve("demo.conf"), text);
    }

    private static boolean changed(Reply reply) {
        return reply.json().at("/body/changed").asBoolean();
    }

    private static List<String> actions(Reply reply) {
        return reply.json().findValuesAsText("action");
    }

    @Test
    void fileCreatesAGroupAndKeepsItUpToDate() throws IOException {
        create(ClusterSpec.needing(Need.LOCAL_AGENTS));
        cluster.start();
        Reply invalid = a.sfo.run(apply(FIRST + "lease = 1"));
        assertThat(invalid.json().at("/body/problems/0/line").asInt()).isEqualTo(12);
        assertThat(changed(a.sfo.must(apply(FIRST), "--dry-run"))).isTrue();
        assertThat(a.sfo.run("export demo").codes()).containsExactly("NOT-FOUND");

        b.sfo.must(apply(FIRST));
        cluster.awaitReady(a);
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrite();
        assertThat(actions(a.sfo.must(apply(FIRST)))).isEmpty();
        assertThat(a.sfo.run("share create demo s --smb").codes()).containsExactly("ALREADY-EXISTS");
        assertThat(a.sfo.run("cdp create demo/tank --size 64M").codes()).containsExactly("ALREADY-EXISTS");
        assertThat(a.sfo.run("target destroy demo none -y").codes()).containsExactly("NOT-FOUND");

        assertThat(changed(b.sfo.must(apply(SECOND)))).isTrue();
        Reply again = a.sfo.must(apply(SECOND));
        assertThat(changed(again)).isFalse();
        assertThat(actions(again)).containsExactly("KEEP", "KEEP");
        assertThat(actions(a.sfo.must(apply(SECOND), "--prune"))).containsExactly("REMOVE", "REMOVE");
        String export = a.sfo.must("export demo").out();
        assertThat(actions(a.sfo.must(apply(export), "--prune"))).isEmpty();
        writer.assertNothingLost();

        cluster.awaitReady(a);
        a.sfo.whenReady("move demo --to b -y");
        assertThat(b.sfo.status().state()).isEqualTo("FAILED_OVER");
        assertThat(b.sfo.status().group().path("moved").asBoolean()).isTrue();
        assertThat(a.sfo.history().findValuesAsText("moved")).containsExactly("true");
        assertThat(actions(b.sfo.must(apply(export)))).isEmpty();
    }
}
