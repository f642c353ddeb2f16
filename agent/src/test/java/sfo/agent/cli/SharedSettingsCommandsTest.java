package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.tls.Secrets;
import sfo.ops.exec.SecretFile;
import sfo.protocol.json.Json;
import sfo.protocol.peer.SharedSettings;

class SharedSettingsCommandsTest {
    private final FakeOperations agent = new FakeOperations();

    private JsonNode body(String line, int exit) throws IOException {
        FakeConsole console = FakeConsole.script();
        assertThat(console.types(agent, line + " --json")).as("%s", console.out).isEqualTo(exit);
        return Json.MAPPER.readTree(console.out.toString()).path("body");
    }

    @Test
    void alertChannelsAreReplacedAsAWholeAndNeverShown(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("secret");
        SecretFile.write(file, "\uFEFF# chat\r\ndiscord+https://chat.test/hunter2 \r\n\r\n");
        Path password = directory.resolve("password");
        SecretFile.write(password, "hunter2\n");
        String line = "alert set --webhook-file " + file + " --mail-to ops@example.com --mail-user ops --mail-password "
                + password;
        JsonNode first = body(line, 0);
        assertThat(first.path("changed").asBoolean()).isTrue();
        assertThat(first.toString() + agent.shared.settings).doesNotContain("hunter2");
        assertThat(agent.shared.settings.alerts())
                .isEqualTo(new SharedSettings.Alerts(
                        List.of("discord+https://chat.test/hunter2"),
                        Optional.of(new SharedSettings.Mail(
                                "localhost",
                                587,
                                "STARTTLS",
                                "ops@example.com",
                                List.of("ops@example.com"),
                                "ops",
                                "hunter2")),
                        Optional.empty()));
        assertThat(body(line, 0).path("changed").asBoolean()).isFalse();
        body("alert set --off", 0);
        assertThat(agent.shared.settings.alerts()).isEqualTo(SharedSettings.Alerts.NONE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "alert set",
                "alert set --off --mail-to ops@example.com",
                "alert set --webhook ftp://chat.test/",
                "alert set --mail-to ops",
                "alert set --heartbeat slack+https://hc.test/",
                "alert set --heartbeat https://hc.test/ --off",
                "alert set --mail-server smtp.test",
                "alert set --mail-to ops@example.com --mail-server smtp.test:25",
                "alert set --mail-to ops@example.com --mail-user ops",
                "alert set --mail-to ops@example.com --mail-security ssl",
                "alert set --webhook-file /no/such/file",
                "dashboard set --remote yes",
                "dashboard set --port 70000",
                "dashboard set --domain a/b"
            })
    void badArgumentsChangeNothing(String line) throws IOException {
        body(line, 2);
        assertThat(agent.shared.settings).isEqualTo(SharedSettings.NONE);
    }

    @Test
    void tokensAreShownOnceAndOnlyTheirHashesAreStored() throws IOException {
        JsonNode first = body("dashboard set --remote on --actions on", 0);
        SharedSettings.Dashboard stored = agent.shared.settings.dashboard();
        assertThat(stored.readToken())
                .isEqualTo(Secrets.hash(first.path("readToken").asText()));
        assertThat(stored.operatorToken())
                .isEqualTo(Secrets.hash(first.path("operatorToken").asText()))
                .isNotEqualTo(stored.readToken());

        JsonNode again = body("dashboard set --remote on --actions on", 0);
        assertThat(again.path("changed").asBoolean()).isFalse();
        assertThat(again.has("readToken") || again.has("operatorToken")).isFalse();

        assertThat(body("dashboard set --new-tokens", 0).path("operatorToken"))
                .isNotEqualTo(first.path("operatorToken"));
        body("dashboard set --actions off", 0);
        assertThat(agent.shared.settings.dashboard().operatorToken()).isEmpty();
        assertThat(agent.shared.settings.dashboard().remote()).isTrue();
    }

    @Test
    void reportsUnsynchronizedApplianceAndStillShowsToken() throws IOException {
        agent.shared.problemOfA = "timed out";
        assertThat(body("dashboard set --remote on", 5).path("readToken").asText())
                .isNotEmpty();
    }

    @Test
    void concurrentChangesMergeToTheSameSettingsEverywhere() {
        SharedSettings.Alerts hook =
                new SharedSettings.Alerts(List.of("https://chat.test/"), Optional.empty(), Optional.empty());
        SharedSettings onA = SharedSettings.NONE.with(
                hook, new SharedSettings.Dashboard(true, 1, "", "r", "", ""), FakeOperations.NOW, "a");
        SharedSettings onB = SharedSettings.NONE.with(
                SharedSettings.Alerts.NONE,
                new SharedSettings.Dashboard(true, 2, "", "r", "", ""),
                FakeOperations.NOW,
                "b");
        SharedSettings merged = onA.merge(onB);
        assertThat(merged).isEqualTo(onB.merge(onA));
        assertThat(merged.alerts()).isEqualTo(hook);
        SharedSettings withASlowClock = merged.with(SharedSettings.Alerts.NONE, merged.dashboard(), Instant.EPOCH, "a");
        assertThat(merged.merge(withASlowClock)).isEqualTo(withASlowClock);
    }

    @Test
    void anUpgradedMemberReceivesTheStorageTokenThatItsEarlierReleaseDropped() {
        SharedSettings whole = SharedSettings.NONE.with(
                SharedSettings.Alerts.NONE,
                new SharedSettings.Dashboard(false, 1, "", "", "", "s"),
                FakeOperations.NOW,
                "a");
        SharedSettings dropped = Json.read(Json.text(whole).replace("storageToken", "unknown"), SharedSettings.class);

        assertThat(dropped.dashboard().storageToken()).isEmpty();
        assertThat(List.of(dropped.merge(whole), whole.merge(dropped))).containsOnly(whole);
    }

    @Test
    void theHeartbeatAndTheChannelsDoNotReplaceEachOther() throws IOException {
        body("alert set --webhook https://chat.test/1", 0);
        body("alert set --heartbeat https://hc.test/x", 0);
        assertThat(agent.shared.settings.alerts().webhooks()).containsExactly("https://chat.test/1");
        body("alert set --webhook https://chat.test/2", 0);
        SharedSettings whole = agent.shared.settings;
        assertThat(whole.alerts().heartbeat()).contains("https://hc.test/x");

        SharedSettings ofEarlierRelease =
                Json.read(Json.text(whole).replace("heartbeat", "unknown"), SharedSettings.class);
        assertThat(ofEarlierRelease.alerts().heartbeat()).isEmpty();
        assertThat(List.of(ofEarlierRelease.merge(whole), whole.merge(ofEarlierRelease)))
                .containsOnly(whole);

        body("alert set --heartbeat off", 0);
        assertThat(agent.shared.settings.alerts())
                .isEqualTo(
                        new SharedSettings.Alerts(List.of("https://chat.test/2"), Optional.empty(), Optional.empty()));
    }
}
