package sfo.ops.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Sandbox.call;
import static sfo.ops.Sandbox.until;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.testing.HostTest;

/** Tests that timeouts never interrupt a repair or a resize. Scripts stand in for the tools. */
@Timeout(60)
@HostTest
class UninterruptedCommandsTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final String WORKS_UNTIL_TOLD =
            "touch begun; while [ -e begun ]; do sleep 0.02; done; echo fixed; touch finished";

    @TempDir
    Path directory;

    private static Exec running(String script, Path directory) {
        return new Exec(argv -> List.of("sh", "-c", "cd \"$0\"; " + script, directory.toString()));
    }

    private void awaitFile(String name) {
        until(() -> Files.exists(directory.resolve(name)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"e2fsck -f -y disk", "e2fsck -f -n disk", "xfs_repair disk", "btrfs check --readonly disk"})
    void longReportIsAbridgedVisibly(String command) throws Exception {
        Exec.Output output =
                running("seq 2000000; seq 2000000 >&2; exit 1", directory).run(Call.within(LIMIT), command.split(" "));
        assertThat(output.exit()).isEqualTo(1);
        assertThat(output.out())
                .startsWith("1\n2\n")
                .contains("omitted")
                .endsWith("\n2000000\n")
                .hasSizeLessThan(1 << 20)
                .isEqualTo(output.err());
    }

    @Test
    void repairOutlastsItsDeadline() throws Exception {
        assertThat(running("sleep 0.2; echo fixed", directory).need(Call.within(Duration.ZERO), "xfs_repair", "disk"))
                .isEqualTo("fixed\n");
    }

    @Test
    void missingToolIsNotMistakenForCheckResult() {
        assertThatThrownBy(() -> new Exec().run(Call.within(LIMIT), "/nowhere/e2fsck", "-p", "disk"))
                .isInstanceOf(HostException.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "resize2fs disk",
                "xfs_growfs -d point",
                "btrfs filesystem resize 1:max point",
                "zpool online -e pool disk",
                "drbdsetup resize 100 --size=1024k",
                "drbdadm -- --assume-clean resize r0"
            })
    void resizeContinuesAfterItsCallerGivesUp(String command) throws Exception {
        assertThatThrownBy(
                        () -> running(WORKS_UNTIL_TOLD, directory).run(Call.within(Duration.ZERO), command.split(" ")))
                .isInstanceOf(HostException.class);
        awaitFile("begun");
        Files.delete(directory.resolve("begun"));
        awaitFile("finished");
    }

    @Test
    void repairSurvivesItsAgentAndTheNextAgentWaitsForIt() throws Exception {
        Process agent = AgentProcess.start(Repairing.class, directory);
        awaitFile("begun");
        agent.destroyForcibly().waitFor();

        Exec next = running("test -e finished", directory);
        String name = directory.toString();
        assertThatThrownBy(() -> next.endOrphans(name, call(1))).isInstanceOf(HostException.class);
        assertThatThrownBy(() -> next.run(Call.within(Duration.ZERO), "e2fsck", "-p", name))
                .isInstanceOf(HostException.class);

        Files.delete(directory.resolve("begun"));
        next.endOrphans(name, Call.within(LIMIT));
        assertThat(next.run(Call.within(LIMIT), "e2fsck", "-p", name).ok()).isTrue();
    }

    static final class Repairing {
        private Repairing() {}

        public static void main(String[] args) throws HostException {
            running(WORKS_UNTIL_TOLD, Path.of(args[0])).run(Call.of(args[0], LIMIT), "e2fsck", "-f", "-y", args[0]);
        }
    }
}
