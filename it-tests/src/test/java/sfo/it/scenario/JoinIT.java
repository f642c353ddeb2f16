package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.agent.cli.LocalCommands;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.it.harness.Reply;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** Three fresh appliances are set up with {@code sfo init} and {@code sfo join}. No file is edited or copied. */
@LongTest
class JoinIT extends Scenario {
    @Test
    void freshAppliancesJoinServeAndFailOver() throws IOException {
        create(simulatedHosts().nodes("a", "b", "w"));
        Node w = cluster.node("w");
        embedded().removeRelays();
        for (Node node : cluster.nodes()) {
            Files.delete(node.settings());
        }

        String first = token(setUp(a, 0, "init", "--ping-target=10.77.0.254", "--ping-target=10.78.0.254"));
        String settingsOfA = Files.readString(a.settings());
        a.start();
        a.sfo.await("the agent answers", Status::answers);
        Reply brief = a.sfo.must("token create --valid 1s");
        String second = token(a.sfo.must("token create"));

        String wrongPin = first.replaceFirst("-[0-9a-f]{64}@", "-" + "0".repeat(64) + "@");
        assertThat(setUp(b, 3, "join", wrongPin).text()).contains("pins");
        setUp(b, 0, "join", first);
        assertThat(setUp(w, 3, "join", first).text()).contains("already used");
        Instant expiry = Instant.parse(brief.json().at("/body/expires").asText());
        until("the token has expired", () -> Instant.now().isAfter(expiry));
        assertThat(setUp(w, 3, "join", token(brief)).text()).contains("expired");
        assertThat(w.settings()).doesNotExist();

        b.start();
        cluster.members().forEach(member -> member.sfo.await("both are up", status -> status.membersUp() == 2));
        a.sfo.must("group create demo --home a --member a --nic a=eth0 --member b --nic b=eth0"
                + " --address 10.77.0.100/24 --gateway 10.77.0.254 -y");
        cluster.createVolumeAndShares("--size 64M");
        cluster.awaitMirrors(a, b);
        b.sfo.awaitCheck();
        embedded().write("acknowledged");
        assertThat(b.sfo.run("token create").text()).contains("does not issue join tokens");

        // Stop b's agent, so that it misses the witness's join and must learn of it afterwards.
        b.stopAgent();
        setUp(w, 0, "join", second, "--witness");
        cluster.start();
        embedded().awaitNormal();
        for (Node node : cluster.nodes()) {
            assertThat(node.sfo.must("members").json().findValuesAsText("appliance"))
                    .containsOnly("a", "b", "w");
        }
        a.sfo.must("group set demo --witness w -y");
        embedded().awaitNormal();
        assertThat(a.settings()).hasContent(settingsOfA);
        assertThat(a.log()).doesNotContain("restarting the actor system");

        embedded().failOver();
        embedded().assertServes(b, "acknowledged");
        assertThat(b.sfo.run("switch group members").json().path("body").findValuesAsText("outcome"))
                .containsExactly("UNREACHABLE", "ANSWERED", "ANSWERED");
        cluster.failBack(b);
        embedded().assertServes(a, "acknowledged");
    }

    /** Runs a command that needs no agent, with the options that place the appliance in this cluster. */
    private Reply setUp(Node node, int exit, String... command) {
        List<String> argv =
                new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java", "-XX:TieredStopAtLevel=1"));
        argv.addAll(List.of("-cp", System.getProperty("java.class.path"), LocalCommands.class.getName()));
        argv.addAll(List.of(command));
        argv.addAll(List.of("--json", "--name", node.name(), "--address", node.address()));
        argv.addAll(List.of(
                "--mirror-address",
                node.storageAddress(),
                "--embedded=" + embedded().world.root()));
        argv.addAll(List.of("--directory=" + node.home(), "--data=" + node.data(), "--run=" + node.home() + "/run"));
        Exec.Output output = node.exec(argv.toArray(String[]::new));
        assertThat(output.exit()).as("%s", output).isEqualTo(exit);
        return new Reply(output.exit(), output.out(), output.err());
    }

    private static String token(Reply reply) {
        return reply.json().at("/body/token").asText();
    }
}
