package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Reply;
import sfo.it.harness.Tree;
import sfo.ops.embedded.World;
import sfo.testing.LongTest;

/** A refused command changes nothing, and shows its evidence. */
@Tag("I1")
@LongTest
class RefusalsIT extends Scenario {
    @BeforeEach
    void serveGroup() {
        reuse(simulatedHosts());
    }

    private Reply refused(Node node, String command) {
        Tree before = embedded().tree(node);
        JsonNode claim = node.sfo.status().claim();
        List<Node> answering = embedded().answering();
        Reply reply = node.sfo.expect(3, command);
        before.assertUnchangedIn(embedded().tree(node));
        assertThat(node.sfo.status().claim()).isEqualTo(claim);
        assertThat(embedded().answering()).isEqualTo(answering);
        return reply;
    }

    @Test
    void failoverWhileThePeerRespondsOnAnyChannel() throws IOException {
        String host = "appliance " + a.storageAddress();
        String address = "failover address " + ADDRESS;
        Reply allChannels = refused(b, "failover demo");
        assertThat(allChannels.codes()).contains("PEER-ALIVE", "ADDRESS-ANSWERS");
        assertThat(allChannels.channels("ALIVE"))
                .anyMatch(channel -> channel.startsWith("hello "))
                .contains(host, address);
        assertThat(embedded().answering()).containsExactly(a);

        a.killAgent();
        Path wire = embedded().world.root().resolve("wire/" + ADDRESS + "/a");
        Path saved = Files.move(wire, a.home().resolve("wire"));
        Reply onlyHost = refused(b, "failover demo");
        assertThat(onlyHost.codes()).containsExactly("PEER-ALIVE");
        assertThat(onlyHost.channels("ALIVE")).containsExactly(host);

        Files.move(saved, wire);
        Files.delete(embedded().world.appliance("a").resolve("storage-address")); // The next start recreates the file.
        Reply onlyAddress = refused(b, "failover demo");
        assertThat(onlyAddress.codes()).containsExactly("ADDRESS-ANSWERS");
        assertThat(onlyAddress.channels("ALIVE")).containsExactly(address);
    }

    @Test
    void failoverWithoutCarrier() throws IOException {
        // Pull b's cable first. Otherwise b might prove that a is down while it still has a carrier.
        embedded().world.cutLink("b", World.SWITCH);
        a.cutPower();
        Reply reply = refused(b, "failover demo");
        // MIRROR-BEHIND is allowed too: without proof that a is down, the replica does not count as up to date.
        assertThat(reply.codes()).contains("DEATH-UNPROVED").isSubsetOf("DEATH-UNPROVED", "MIRROR-BEHIND");
        assertThat(reply.channels("PROVES_NOTHING")).contains("failover address " + ADDRESS);
        assertThat(reply.channels("SILENT")).isEmpty();
        cluster.network().heal();
        b.sfo.must("failover demo --accept-loss");
    }

    @Test
    @Tag("I8")
    void failoverWithoutAValidBackup() throws IOException {
        a.cutPower();
        try (DirectoryStream<Path> backups = Files.newDirectoryStream(b.data().resolve("backups/a"), "*.json")) {
            for (Path backup : backups) {
                byte[] bytes = Files.readAllBytes(backup);
                bytes[bytes.length / 2] ^= 1;
                Files.write(backup, bytes);
            }
        }
        assertThat(refused(b, "failover demo").codes()).containsExactly("NO-BACKUP");
        assertThat(b.sfo.check().codes()).contains("NO-BACKUP");
    }

    @Test
    @Tag("I4")
    void failoverDuringAResync() {
        cluster.network().partition(a, b);
        embedded().write("on a alone");
        a.failStep("mirror-copy", "hang-ms 59000");
        cluster.network().heal();
        b.sfo.awaitSync("INCONSISTENT");
        a.cutPower();
        assertThat(refused(b, "failover demo --accept-loss").codes()).containsExactly("MIRROR-UNFIT");
        assertThat(refused(b, "check demo").codes()).containsExactly("MIRROR-UNFIT");
    }

    @Test
    @Tag("I4")
    void failoverAndUndoThatLoseWritesUntilTheLossIsAccepted() {
        String copiesBefore = splitBrainCopies();
        embedded().write("on both");
        cluster.network().partition(a, b);
        embedded().write("unmirrored", "on a alone");
        a.sfo.awaitSync("SOLO");
        String since = b.sfo.awaitSync("LOST").mirror().path("since").asText();
        Instant windowEnd = Instant.parse(since).plusSeconds(4);
        until(
                "a power cut can no longer explain the lost link",
                () -> Instant.now().isAfter(windowEnd));
        embedded().healAgentsOnly();
        b.sfo.awaitCheck(check -> check.codes().contains("MIRROR-BEHIND"));
        a.cutPower();
        for (String command : List.of("check demo", "failover demo")) {
            Reply reply = refused(b, command);
            assertThat(reply.codes()).containsExactly("MIRROR-BEHIND");
            assertThat(reply.json().at("/reasons/0/text").asText()).contains(since.replaceFirst("\\.\\d+Z", ""));
        }
        b.sfo.must("failover demo --accept-loss");
        embedded().assertServes(b, "on both");

        cluster.network().heal();
        cluster.start();
        b.sfo.awaitDryRun(reply -> reply.codes().contains("MIRROR-DIVERGED"), "undo demo");
        b.sfo.refused("MIRROR-DIVERGED", "undo demo");
        embedded().assertServes(b, "on both");
        b.sfo.must("undo demo --accept-loss --dry-run");
        assertThat(splitBrainCopies()).isEqualTo(copiesBefore);
        b.sfo.must("undo demo --accept-loss");
        embedded().assertServes(a, "on both");
        assertThat(splitBrainCopies()).contains("/unmirrored");
    }

    private String splitBrainCopies() {
        return a.output("find", embedded().world.appliance("a") + "/volumes", "-path", "*/kept-*", "-type", "f");
    }

    @Test
    void undoWhoseResyncCannotStart() {
        embedded().failOver();
        cluster.network().partition(a, b);
        embedded().healAgentsOnly();
        a.start();
        b.sfo.awaitDryRun(reply -> reply.codes().equals(List.of("MIRROR-IDLE")), "undo demo");
        assertThat(refused(b, "undo demo").text())
                .contains(
                        "resync to a made no progress",
                        "b is still serving",
                        "volume tank is SOLO",
                        "a cable is disconnected");
        assertThat(embedded().answering()).containsExactly(b);
    }

    @Test
    void commandsInTheWrongStateOrOnTheWrongAppliance() {
        assertThat(refused(a, "undo demo").text()).contains("nothing to undo");
        assertUndoNamesThePeer(b);

        embedded().failOver();
        assertThat(refused(b, "failover demo").codes()).containsExactly("ALREADY-HOLDS");
        assertThat(refused(b, "failover --all").text()).contains("no group is active on another appliance");
        assertThat(refused(b, "undo demo").codes()).containsExactly("HOME-SILENT");

        embedded().prepareUndo();
        assertUndoNamesThePeer(a);
    }

    private void assertUndoNamesThePeer(Node standby) {
        Reply reply = refused(standby, "undo demo");
        assertThat(reply.codes()).containsExactly("WRONG-APPLIANCE");
        assertThat(reply.text()).contains("command on " + cluster.peerOf(standby));
    }

    @Test
    void changesDuringAnotherOperation() {
        a.cutPower();
        b.failStep("group-host", "hang-ms 6000");
        CompletableFuture<Reply> failover = b.sfo.begin("failover demo");
        until("the step hangs", () -> !b.hasStepFault("group-host"));
        for (String command : List.of(
                "failover demo",
                "undo demo",
                "resume demo",
                "share create demo x --nfs --volume tank --client 10.77.0.0/24",
                "share set demo n --nfs --read-only",
                "share destroy demo n --nfs -y",
                "cdp create demo/more --size 64M",
                "cdp disable demo/tank -y",
                "group set demo -m auto -y",
                "group destroy demo -y")) {
            assertThat(b.sfo.expect(7, command).text()).contains("another operation is in progress");
        }
        assertThat(b.sfo.status().state()).isEqualTo("FAILING_OVER");
        assertThat(failover.join().exit()).isZero();
    }

    @Test
    void failoverWithAnotherPlanHash() {
        String hash = b.sfo.must("plan demo").json().at("/body/hash").asText();
        assertThat(hash).matches("[0-9a-f]{12}");
        a.cutPower();
        String other = (hash.startsWith("0") ? "1" : "0") + hash.substring(1);
        assertThat(refused(b, "failover demo --plan " + other).text()).contains(hash);
        b.sfo.must("failover demo --plan " + hash);
    }

    @Test
    void commandWithoutAnAgent() {
        b.killAgent();
        Reply reply = b.sfo.client("status");
        assertThat(reply.exit()).isEqualTo(6);
        assertThat(reply.err()).contains("cannot connect to the agent at " + b.socket(), "sfo agent --config FILE");
        assertThat(b.sfo.client("status --json").json().path("exit").asText()).isEqualTo("NO_AGENT");
    }
}
