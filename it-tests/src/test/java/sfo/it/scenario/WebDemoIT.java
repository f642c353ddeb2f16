package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.cluster.NamespaceCluster;
import sfo.protocol.json.Json;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** {@code sfo demo --web}, with piped input. */
@LongTest
class WebDemoIT {
    @TempDir
    Path temporary;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private DemoProcess start(String mode) throws IOException {
        return DemoProcess.start(temporary, "web", "--web", "--mode", mode, "--json");
    }

    private static List<URI> dashboards(DemoProcess demo) {
        demo.awaitOutput("demo> ");
        return Pattern.compile("http://127\\.0\\.0\\.1:\\d+/")
                .matcher(demo.output())
                .results()
                .map(match -> URI.create(match.group()))
                .toList();
    }

    private JsonNode status(URI dashboard) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(dashboard.resolve("api/v1/status"))
                .timeout(Duration.ofSeconds(30))
                .build();
        HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return Json.MAPPER.readTree(response.body());
    }

    private boolean serves(URI dashboard) throws IOException, InterruptedException {
        return status(dashboard).at("/groups/0/servedHere").asBoolean();
    }

    private static void assertNoWriteWasLost(DemoProcess demo) throws Exception {
        assertThat(demo.awaitExit()).as(demo.output()).isZero();
        assertThat(demo.output())
                .contains("acknowledged writes checked, 0 lost")
                .doesNotContain("Failed:");
        assertThat(demo.figures().path("acknowledged_writes").asLong()).isPositive();
        assertThat(demo.figures().path("lost_writes").asLong(-1)).isZero();
        demo.assertNothingLeft();
    }

    /** @param logs expected in a support bundle of the active appliance */
    private void cutFailOverAndUndo(String mode, String... logs) throws Exception {
        try (DemoProcess demo = start(mode)) {
            List<URI> dashboards = dashboards(demo);
            URI b = dashboards.get(0);
            URI a = dashboards.get(1);
            assertThat(status(b).path("appliance").asText()).isEqualTo("b");
            assertThat(serves(a)).isTrue();

            demo.type("cut c", "cut a", "a sfo status", "failover --reason \"two words\"", "status");
            demo.awaitOutput("Client: ");
            assertThat(demo.output()).contains("Expected one appliance", "Appliance a is off");
            assertThat(serves(b)).as(demo.output()).isTrue();
            assertThatThrownBy(() -> status(a)).isInstanceOf(IOException.class);

            demo.type("on a", "undo", "b sfo history --json", "sfo watch");
            demo.awaitOutput("sfo watch does not end");
            assertThat(serves(a)).as(demo.output()).isTrue();
            assertThat(demo.output()).contains("\"reason\":\"two words\"").doesNotContain("(exit code");

            Path bundle = temporary.resolve("bundle.zip");
            demo.type("sfo support-bundle -o " + bundle, "move", "quit");
            assertNoWriteWasLost(demo);
            assertThat(demo.output()).contains("a# sfo move demo").doesNotContain("(exit code", "Not collected");
            try (ZipFile zip = new ZipFile(bundle.toFile())) {
                assertThat(zip.stream().map(ZipEntry::getName))
                        .contains("checks/demo.json", "logs/agent.log")
                        .containsAll(List.of(logs));
            }
        }
    }

    @Test
    void embeddedDashboardsFollowAPowerCutAFailoverAndAnUndo() throws Exception {
        cutFailOverAndUndo("embedded");
    }

    @Test
    @HostTest
    void dashboardsInNamespacesFollowAPowerCutAFailoverAndAnUndo() throws Exception {
        NamespaceCluster.assumePossible();
        cutFailOverAndUndo("namespaces", "logs/mirrors/demo.tank/core.log", "logs/servers/demo/nfs/ganesha.log");
    }

    @Test
    void endOfInputDuringAnOutageRestoresServiceToCheckTheWrites() throws Exception {
        try (DemoProcess demo = start("embedded")) {
            demo.type("cut a");
            demo.endInput();
            assertNoWriteWasLost(demo);
            assertThat(demo.output()).contains("No appliance is serving the group");
        }
    }

    @Test
    void ctrlCAtThePromptLeavesNothing() throws Exception {
        try (DemoProcess demo = start("embedded")) {
            demo.awaitOutput("demo> ");
            demo.interrupt();
            assertThat(demo.awaitExit()).as(demo.output()).isEqualTo(130);
            demo.assertNothingLeft();
        }
    }
}
