package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.harness.Pair.GROUP;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.harness.Pair;

/** {@code --skip}, changes while nothing is served, and the restoration of a config backup. */
@Timeout(240)
class RecoveryCommandsIT {
    @TempDir
    Path folder;

    @Test
    void operatorGetsPastAServerThatCannotStartAndRestoresTheConfiguration() throws IOException {
        try (Pair pair = Pair.serving(folder)) {
            pair.normal();
            assertThat(pair.a.must("share", "create", GROUP, "private", "--smb").codes())
                    .contains("SHARE-EXPOSED");
            assertThat(pair.a.sfo("check", GROUP).codes()).contains("SHARE-EXPOSED");
            String number =
                    pair.a.must("backup", "now").json().findValue("sequence").asText();
            pair.write("records", "kept");

            pair.breakDown(pair.b, "smb-server");
            pair.cutPower(pair.a);
            pair.until(
                    "the standby accepts a change",
                    () -> pair.b.sfo("share", "destroy", GROUP, "private", "-y").exit() == 0);
            assertThat(pair.b.sfo("failover", GROUP, "--skip", "tank").exit()).isEqualTo(2);
            assertThat(pair.b
                            .must("failover", GROUP, "--skip", "s", "--accept-loss")
                            .codes())
                    .containsExactly("RESOURCE-OFFLINE");
            assertThat(pair.read("records")).isEqualTo("kept");

            pair.b.kill();
            pair.b.start();
            pair.until("the skip outlives the agent", () -> pair.state(pair.b).equals("DEGRADED"));
            pair.b.must("share", "create", GROUP, "later", "--nfs");
            pair.mend(pair.b);
            assertThat(pair.b.must("resume", GROUP).codes()).isEmpty();
            assertThat(pair.state(pair.b)).isEqualTo("FAILED_OVER");

            assertThat(pair.b
                            .must("backup", "restore", GROUP, "a", number, "--dry-run")
                            .out())
                    .contains("+ smb:private", "- nfs:later");
            assertThat(shares(pair)).containsExactly("n", "s", "later");
            restoreFromFile(pair);
            assertThat(shares(pair)).containsExactly("n", "s", "private");
        }
    }

    private void restoreFromFile(Pair pair) throws IOException {
        Path file = folder.resolve("a.backup");
        String[] export = {"backup", "export", "a", "--output", file.toString()};
        String[] restore = {"backup", "restore", GROUP, "--file", file.toString(), "-y"};
        pair.b.must(export);
        assertThat(pair.b.sfo(export).exit())
                .as("an existing file is not replaced")
                .isEqualTo(2);
        String text = Files.readString(file);
        Files.writeString(file, text.replace("private", "altered"));
        assertThat(pair.b.sfo(restore).text()).contains("checksum");
        Files.writeString(file, text.replace("\n", "\r\n"), StandardCharsets.UTF_16);
        pair.b.must(restore);
    }

    private static List<String> shares(Pair pair) {
        return pair.group(pair.b).path("definition").path("shares").findValuesAsText("name");
    }
}
