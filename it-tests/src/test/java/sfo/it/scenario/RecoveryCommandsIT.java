package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/** {@code --skip}, changes while nothing is served, and the restoration of a config backup. */
@LongTest
class RecoveryCommandsIT extends Scenario {
    @Test
    void operatorGetsPastAServerThatCannotStartAndRestoresTheConfiguration() throws IOException {
        serve(anyCluster().stepFaults());
        assertThat(a.sfo.must("share create demo private --smb --path data --accept-exposure")
                        .codes())
                .contains("SHARE-EXPOSED");
        assertThat(a.sfo.check().codes()).contains("SHARE-EXPOSED");
        String backup = a.sfo.must("backup now").json().findValue("sequence").asText();
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrite();

        b.failEveryStep("smb-server");
        a.cutPower();
        b.sfo.awaitDryRun("failover demo --accept-loss"); // A standby accepts changes once a is proved down.
        b.sfo.must("share destroy demo private -y");
        b.sfo.expect(2, "failover demo --skip tank");
        assertThat(b.sfo.must("failover demo --skip s --accept-loss").codes()).containsExactly("RESOURCE-OFFLINE");
        writer.assertNothingLost();

        b.killAgent();
        b.start();
        b.sfo.awaitState("DEGRADED");
        b.sfo.must("share create demo later --nfs --client 10.77.0.0/24");
        b.clearStepFaults();
        assertThat(b.sfo.must("resume demo").codes()).isEmpty();
        assertThat(b.sfo.status().state()).isEqualTo("FAILED_OVER");

        assertThat(b.sfo.must("backup restore demo a " + backup + " --dry-run").out())
                .contains("+ smb:private", "- nfs:later");
        assertThat(shares()).containsExactly("n", "s", "later");
        restoreFromFile();
        assertThat(shares()).containsExactly("n", "s", "private");
    }

    private void restoreFromFile() throws IOException {
        Path file = b.home().resolve("a.backup");
        b.sfo.must("backup export a --output " + file);
        b.sfo.expect(2, "backup export a --output " + file); // An existing file is not replaced.
        String text = Files.readString(file);
        Files.writeString(file, text.replace("private", "altered"));
        assertThat(b.sfo.run("backup restore demo -y --file " + file).text()).contains("checksum");
        Files.writeString(file, text.replace("\n", "\r\n"), StandardCharsets.UTF_16);
        b.sfo.must("backup restore demo -y --file " + file);
    }

    private List<String> shares() {
        return b.sfo.status().group().at("/definition/shares").findValuesAsText("name");
    }
}
