package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.bench.Usage;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Reply;
import sfo.it.harness.Tree;
import sfo.it.harness.WireWatch;
import sfo.ops.embedded.EmbeddedClient;
import sfo.protocol.model.Share;
import sfo.testing.LongTest;

/** Everyday commands while clients are served. */
@LongTest
class ServingIT extends Scenario {
    @BeforeEach
    void serveGroup() {
        reuse(simulatedHosts());
        embedded().awaitNormal();
    }

    @Test
    void undoKeepsTheWritesAndChangesOfTheSurvivor() {
        embedded().write("old", "from a");
        embedded().write("from a");
        embedded().failOver("--reason", "a lost its power supply");
        embedded().write("from b");
        embedded().write("new", "from b");
        b.sfo.must("share create demo added --nfs --volume tank --client 10.77.0.0/24");
        b.sfo.must("share set demo s --read-only");
        b.sfo.must("group set demo -m 02:77:00:00:01:00 -y");
        JsonNode changed = b.sfo.status().group().path("definition");
        assertThat(changed.path("shares")).hasSize(3);

        cluster.failBack(b);
        for (String part : List.of("shares", "interfaces")) {
            assertThat(a.sfo.status().group().at("/definition/" + part)).isEqualTo(changed.path(part));
        }
        embedded().assertServes(a, "from b");
        assertThat(embedded().read("old")).isEqualTo("from a");
        assertThat(embedded().read("new")).isEqualTo("from b");

        assertThat(b.sfo.history().findValuesAsText("kind")).containsExactly("undo", "failover");
        JsonNode saga = b.sfo.history().path(1);
        assertThat(saga.path("reason").asText()).isEqualTo("a lost its power supply");
        assertThat(saga.at("/dossier/verdict").asText()).isEqualTo("DEAD");
        assertThat(saga.path("steps").findValuesAsText("state")).containsOnly("done");
        JsonNode checkpoint = b.sfo.must("checkpoint show demo").json();
        assertThat(checkpoint.path("saga").asText()).isEqualTo(saga.path("id").asText());
        assertThat(checkpoint.at("/facts/storage.primary.tank/role").asText()).isEqualTo("secondary");
    }

    @Test
    void sharesChangeWhileOthersAreServed() throws IOException {
        embedded().write("acknowledged");
        EmbeddedClient.Handle docs =
                new EmbeddedClient(embedded().world).open(ADDRESS, Share.Protocol.SMB, "docs", "letter");
        byte[] letter = "dear all".getBytes(StandardCharsets.UTF_8);
        WireWatch watch = embedded().watch();
        a.sfo.must("share create demo docs --smb --guest --volume tank");
        docs.write(0, letter);
        a.sfo.must("share set demo docs --read-only");
        assertThatThrownBy(() -> docs.write(0, letter)).hasMessageContaining("read-only");
        assertThat(docs.readAll()).isEqualTo(letter);
        assertThat(b.sfo.run("share set demo none --read-write").codes()).containsExactly("NOT-FOUND");
        until("b knows the share", () -> b.sfo.must("share list demo").out().contains("docs"));
        b.sfo.awaitCheck();
        watch.assertUninterrupted(a);

        embedded().failOver();
        assertThat(docs.readAll()).isEqualTo(letter);
        assertThatThrownBy(() -> docs.write(0, letter)).hasMessageContaining("read-only");
        b.sfo.must("share destroy demo docs -y");
        assertThatThrownBy(docs::readAll).hasMessageContaining("not served");

        cluster.failBack(b);
        assertThatThrownBy(docs::readAll).hasMessageContaining("not served");
        embedded().assertServes(a, "acknowledged");
    }

    @Test
    void invalidArgumentsChangeNothing() {
        Tree before = embedded().tree(b);
        List<Reply> replies = List.of(
                b.sfo.expect(2, "failover nowhere"),
                b.sfo.expect(2, "failover demo --from b"),
                b.sfo.expect(2, "failover demo --from c"),
                b.sfo.expect(2, "failover demo --plan short"),
                b.sfo.expect(2, "failover demo --override", ""),
                b.sfo.expect(2, "failover demo --all"),
                b.sfo.expect(2, "failover demo --mac 01:00:5e:00:00:01"),
                b.sfo.expect(2, "fail-over demo"),
                b.sfo.expect(2, "undo demo --quickly"),
                b.sfo.expect(2, "share create demo x --nfs --volume nowhere --client 10.77.0.0/24"),
                b.sfo.expect(2, "backup show a first"));
        assertThat(replies).noneMatch(reply -> (reply.out() + reply.err()).isBlank());
        before.assertUnchangedIn(embedded().tree(b));
    }

    @Test
    void shareThatCannotBeServedChangesNothing() {
        a.failStep("nfs-server", "apply before fail");
        a.sfo.expect(4, "share create demo broken --nfs --volume tank --client 10.77.0.0/24");
        assertThat(a.sfo.must("share list demo").out()).doesNotContain("broken");
        embedded().write("still served");
        embedded().assertServes(a, "still served");
    }

    @Test
    void disabledMirrorStaysDisabledAfterAnAgentRestart() {
        a.sfo.must("cdp disable demo/tank -y");
        a.sfo.awaitSync("SOLO");
        a.killAgent();
        a.start();
        a.sfo.await(
                "the remedy is shown",
                status -> status.mirror().path("detail").asText().contains("sfo volume enable demo/tank"));
        assertThat(a.sfo.status().mirror().path("sync").asText()).isEqualTo("SOLO");
        a.sfo.must("cdp enable demo/tank");
        embedded().awaitNormal();
    }

    @Test
    void changeReachesThePeersBackup() throws IOException {
        long before = newestBackupOnB();
        Path exports = Files.writeString(a.home().resolve("exports"), "/srv/backed *(rw)\n/srv/too *(ro)\n");
        a.sfo.must("share import demo --root /srv=tank -y", exports.toString());
        until(
                "b has a backup of the change",
                () -> b.sfo.must("backup show a " + newestBackupOnB()).out().contains("backed"));
        assertThat(newestBackupOnB()).isGreaterThan(before);
        assertThat(b.sfo.must("backup diff a " + before + " " + newestBackupOnB())
                        .out())
                .contains("backed");
        JsonNode verified = b.sfo.must("backup verify").json();
        assertThat(verified.at("/body/checked").asInt()).isPositive();
        assertThat(verified.at("/body/bad")).isEmpty();
        assertThat(a.sfo.must("backup now").text()).contains("b STORED");
        a.sfo.must("share destroy demo backed -y");
        a.sfo.must("share destroy demo too -y");
    }

    private long newestBackupOnB() {
        JsonNode backups = b.sfo.must("backup list --of a").json();
        return backups.valueStream()
                .filter(backup -> backup.path("keptBy").asText().equals("b")
                        && backup.path("good").asBoolean())
                .mapToLong(backup -> backup.path("sequence").asLong())
                .max()
                .orElseThrow();
    }

    @Test
    @Tag("I5")
    void garbageOnTheControlSocketIsHarmless() {
        long seed = System.nanoTime() & 0xffff;
        byte[] noise = new byte[3000];
        new Random(seed).nextBytes(noise);
        for (String garbage : List.of(
                new String(noise, StandardCharsets.ISO_8859_1),
                "GET / HTTP/1.1\r\n\r\n",
                "{\"argv\":[\"failover\",\"demo\"\n",
                "{\"argv\":42}\n{\"argv\":[[]]}\n",
                "{\"argv\":[\"" + "x".repeat(200_000),
                "")) {
            for (int i = 0; i < 5; i++) {
                try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(a.socket()))) {
                    channel.write(StandardCharsets.ISO_8859_1.encode(garbage));
                } catch (IOException brokenPipe) {
                    assertThat(brokenPipe).as("seed %s", seed).hasMessageContaining("ipe");
                }
            }
        }
        assertThat(a.sfo.status().state()).as("seed %s", seed).isEqualTo("NORMAL");
        embedded().write("still served");
        assertThat(a.agentRuns()).isTrue();
    }

    @Test
    @Tag("I5")
    void tenThousandControlConnectionsUseBoundedResources() throws IOException {
        Usage before = Usage.of(a.local().pid());
        for (int i = 0; i < 10_000; i++) {
            SocketChannel channel = cluster.closeAtEnd(SocketChannel.open(UnixDomainSocketAddress.of(a.socket())));
            // A client never reads its answer, sends half a line, or sends nothing.
            String line = i % 30 == 0
                    ? "{\"argv\":[\"history\",\"demo\",\"--json\"]}\n"
                    : i % 2 == 0 ? "{\"argv\":[\"status" : "";
            channel.write(StandardCharsets.UTF_8.encode(line));
            if (i % 1000 == 999) {
                assertThat(a.sfo.status().state()).isEqualTo("NORMAL");
                embedded().write("still served " + i);
                Usage now = Usage.of(a.local().pid());
                assertThat(now.descriptors()).isLessThan(before.descriptors() + 100);
                // Each running command has a thread, and their number is limited.
                assertThat(now.threads()).isLessThan(before.threads() + 80);
                assertThat(now.residentMiB()).isLessThan(before.residentMiB() + 96);
            }
        }
        embedded().assertServes(a, "still served 9999");
    }
}
