package sfo.agent.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.ops.embedded.World;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;

@Timeout(90)
class CutOffTest {
    private static final Duration SOON = Duration.ofSeconds(20);

    @Test
    void pauseOutlastsTheAgentAndTheNextAgentEndsIt(@TempDir Path folder) throws Exception {
        try (InProcessAgents agents = new InProcessAgents(folder)) {
            World world = World.at(folder.resolve("world"));
            var create = new OperatorRequest.Create(InProcessAgents.group(), new Requests.Operator(0, "root", ""));
            assertThat(agents.request("a", create).exit()).isEqualTo(ExitCode.DONE);
            await("a ping target has answered")
                    .atMost(SOON)
                    .until(() -> Files.exists(folder.resolve("a/isolation/files.json")));

            agents.cutPower("b");
            world.cutLink("a", World.SWITCH);
            await().atMost(SOON).until(() -> Files.exists(world.run("a").resolve("hosts/files/paused")));
            agents.stop("a");
            world.mendLink("a", World.SWITCH);
            assertThat(agents.serving()).isEmpty();

            world.cutLink("a", World.SWITCH);
            agents.start("a");
            await().atMost(SOON).until(() -> agents.known("a").waiting().startsWith("paused"));
            world.mendLink("a", World.SWITCH);

            await().atMost(SOON).until(() -> agents.serving().contains("a"));
            assertThat(agents.known("a").waiting()).isEmpty();
        }
    }
}
