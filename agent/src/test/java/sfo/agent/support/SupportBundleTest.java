package sfo.agent.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;
import sfo.protocol.peer.RemoteCommand;

@Timeout(60)
class SupportBundleTest {
    private static final RemoteCommand.Output STATUS =
            new RemoteCommand.Output(0, "{\"groups\":[{\"definition\":{\"name\":\"g1\"}}]}", "");

    @TempDir
    Path directory;

    private Map<String, String> collect(
            Function<List<String>, RemoteCommand.Output> agent, Optional<Exec> journal, Duration limit)
            throws IOException {
        Path file = directory.resolve("bundle.zip");
        BundleSources sources = new BundleSources(
                Optional.of(agent), Optional.empty(), Optional.of(directory), journal, Optional.empty(), List.of());
        SupportBundle.write(file, sources, Instant.EPOCH, limit);
        return Bundles.read(file);
    }

    private Map<String, String> collect(Function<List<String>, RemoteCommand.Output> agent) throws IOException {
        return collect(agent, Optional.empty(), SupportBundle.ITEM_LIMIT);
    }

    @Test
    void aCommandThatHangsCostsOnlyItsOwnItem() throws IOException {
        CompletableFuture<RemoteCommand.Output> hung = new CompletableFuture<>();
        try {
            Map<String, String> bundle = collect(
                    arguments -> arguments.get(0).equals("check") ? hung.join() : STATUS,
                    Optional.empty(),
                    Duration.ofSeconds(2));

            assertThat(bundle).containsKeys("status.json", "history.json").doesNotContainKey("checks/g1.json");
            assertThat(bundle.get("not-collected.txt")).contains("checks/g1.json: timed out");
        } finally {
            hung.complete(STATUS);
        }
    }

    @Test
    void aFailedCheckIsKeptAndAFailedCommandIsListed() throws IOException {
        Map<String, String> bundle = collect(arguments -> switch (arguments.get(0)) {
            case "check" -> new RemoteCommand.Output(3, "{\"reasons\":[{\"code\":\"PEER-ALIVE\"}]}", "");
            case "plugin" -> new RemoteCommand.Output(5, "{\"text\":\"internal error\",\"reasons\":[]}", "");
            case "history" -> new RemoteCommand.Output(7, "", "The command did not finish within 12 s.\n");
            case "members" -> throw new IllegalStateException("restarting");
            default -> STATUS;
        });

        assertThat(bundle.get("checks/g1.json")).contains("PEER-ALIVE");
        assertThat(bundle.get("not-collected.txt"))
                .contains("plugins.json: internal error", "history.json: The command did not finish", "restarting");
    }

    @Test
    void redactedOutputIsStillJson() throws IOException {
        String history = Json.text(List.of(Map.of("reason", "see https://x.test/planted \"password=planted\" ok")));
        Map<String, String> bundle = collect(
                arguments -> arguments.get(0).equals("history") ? new RemoteCommand.Output(0, history, "") : STATUS);

        assertThat(Json.MAPPER
                        .readTree(bundle.get("history.json"))
                        .at("/0/reason")
                        .asText())
                .isEqualTo("see https://[removed] \"password=[removed] ok");
        assertThat(bundle.get("history.txt")).doesNotContain("planted");
    }

    @Test
    void aLongLogKeepsItsLastWholeLines() throws IOException {
        Path server = Files.createDirectories(directory.resolve("servers/g1/nfs"));
        Files.writeString(server.resolve("ganesha.log"), "first\n" + "a line of log\n".repeat(100_000) + "last\n");

        assertThat(collect(arguments -> STATUS).get("logs/servers/g1/nfs/ganesha.log"))
                .startsWith("[earlier lines omitted]\na line of log\n")
                .endsWith("last\n")
                .hasSizeBetween(Logs.MAX_BYTES - 100, Logs.MAX_BYTES + 100);
    }

    @Test
    void theAgentsLogComesFromTheJournal() throws IOException {
        Exec echo = new Exec(argv -> List.of("echo", String.join(" ", argv)));

        assertThat(collect(arguments -> STATUS, Optional.of(echo), SupportBundle.ITEM_LIMIT)
                        .get("logs/agent.log"))
                .startsWith("journalctl --unit=sfo-agent.service");
    }
}
