package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.Samples;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.NfsServer;

class NfsLocksTest {
    private static NfsServer server(Map<String, String> options) {
        Share plain = Samples.export("plain", 1, "a", Map.of());
        Share other = Samples.export("other", 2, "b", options);
        return new NfsServer("g1", List.of(plain, other), Map.of("tank", "/srv/tank"), "/srv/tank/.sfo");
    }

    @Test
    void oneExportTurnsLocksOnForGaneshaOnly() throws Exception {
        NfsServer server = server(Map.of(NfsLocks.OPTION, "Yes"));
        assertThat(NfsConf.render(server)).containsOnlyOnce("Enable_NLM").contains("Enable_NLM = true");
        assertThatThrownBy(() -> KernelExports.of(server)).hasMessageContaining("does not support this option");
    }

    @Test
    void locksAreOffWithoutTheSettingOrTheOption() throws Exception {
        assertThat(NfsConf.render(server(Map.of(NfsLocks.OPTION, "false"))))
                .isEqualTo(NfsConf.render(server(Map.of())))
                .contains("Enable_NLM = false");
    }

    @Test
    void aValueThatIsNotABooleanIsRefused() {
        NfsServer server = server(Map.of(NfsLocks.OPTION, "maybe"));
        String message = "share other, Enable_NLM = 'maybe': expected true or false";
        assertThatThrownBy(() -> NfsConf.render(server)).hasMessage(message);
    }

    @Test
    void clientsThatWereNotNotifiedYetSurviveAnotherStart(@TempDir Path state) throws Exception {
        Path directory = state.resolve("statd");
        StatusMonitor.beginRecovery(directory);
        Files.writeString(directory.resolve("current/sm/10.0.0.1"), "first");
        StatusMonitor.beginRecovery(directory);
        Files.writeString(directory.resolve("current/sm/10.0.0.2"), "second");
        Files.writeString(directory.resolve("current/sm/10.0.0.3.new"), "");
        StatusMonitor.beginRecovery(directory);

        assertThat(directory.resolve("previous").toFile().list()).containsExactlyInAnyOrder("10.0.0.1", "10.0.0.2");
        assertThat(directory.resolve("current/sm")).isEmptyDirectory();
        assertThat(directory.resolve("current/state")).hasBinaryContent(new byte[] {7, 0, 0, 0});
    }

    @Test
    void aRestartNeedsNoNewFileOnTheVolume(@TempDir Path fullVolume) throws Exception {
        Path monitor = fullVolume.resolve("statd");
        StatusMonitor.beginRecovery(monitor);
        Path sameFile = Files.createLink(fullVolume.resolve("link"), monitor.resolve("current/state"));
        byte[] before = Files.readAllBytes(sameFile);

        StatusMonitor.beginRecovery(monitor);

        assertThat(Files.readAllBytes(sameFile)).hasSameSizeAs(before).isNotEqualTo(before);
    }
}
