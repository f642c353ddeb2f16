package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.harness.Pair;
import sfo.it.harness.Reply;
import sfo.protocol.json.Json;
import sfo.testing.LongTest;
import sfo.testing.Ports;

/** An administrator is told of a power cut, follows the alert, and is told when all is well again. */
@LongTest
@Timeout(300)
class AlertsIT {
    private final List<JsonNode> alerts = new CopyOnWriteArrayList<>();

    @Test
    void aPowerCutIsReportedAndClearedAlthoughAnotherReceiverHangs(@TempDir Path folder) throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        HttpServer receiver = HttpServer.create(new InetSocketAddress(loopback, 0), 0);
        receiver.createContext("/", exchange -> {
            alerts.add(Json.MAPPER.readTree(exchange.getRequestBody().readAllBytes()));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        receiver.start();
        int http = Ports.reserve();
        try (Pair pair = Pair.off(folder);
                ServerSocket hanging = new ServerSocket(0, 50, loopback)) {
            Files.writeString(
                    folder.resolve("b/sfo.conf"),
                    """
                    sfo.http.listen = "127.0.0.1:%d"
                    sfo.alerts.webhooks = [ "http://127.0.0.1:%d/", "http://127.0.0.1:%d/" ]
                    sfo.alerts.volume-full-percent = 100
                    """.formatted(
                            http, hanging.getLocalPort(), receiver.getAddress().getPort()),
                    StandardOpenOption.APPEND);
            pair.serve();
            assertThat(pair.a.sfo("alert", "test").exit())
                    .as("a has no channel")
                    .isEqualTo(3);
            Reply test = pair.b.sfo("alert", "test");
            assertThat(test.exit()).isEqualTo(5);
            assertThat(test.json().path("body").findValuesAsText("error")).containsExactly("Read timed out", "");
            assertThat(get(http, "/healthz")).isEqualTo("ok\n");
            assertThat(pair.b.must("alert", "list").json()).isEmpty();

            assertThat(alerts)
                    .as("alerts before the power cut: %s", pair.b.endOfLog())
                    .noneMatch(alert -> alert.path("kind").asText().equals("APPLIANCE_DOWN"));

            pair.cutPower(pair.a);
            JsonNode down = awaitAlert(pair, "FIRING", "a is down");
            assertThat(down.path("detail").asText()).contains("would proceed and lose no write");
            assertThat(get(http, "/api/v1/overview")).contains("a is down");
            pair.b.must(down.path("command").asText().substring("sfo ".length()).split(" "));
            awaitAlert(pair, "EVENT", "failover of group web succeeded");
            awaitAlert(pair, "FIRING", "the mirror of web/tank is degraded");

            pair.b.kill();
            pair.b.start();
            pair.a.start();
            awaitAlert(pair, "CLEARED", "a is down");
            awaitAlert(pair, "CLEARED", "the mirror of web/tank is degraded");
            pair.until("a is ready", pair::mayGoHome);
            pair.b.must("undo", Pair.GROUP);
            awaitAlert(pair, "EVENT", "undo of group web ended on this appliance");
            assertThat(alerts).map(alert -> alert.path("title").asText()).doesNotHaveDuplicates();
        } finally {
            receiver.stop(0);
        }
    }

    private JsonNode awaitAlert(Pair pair, String state, String summary) {
        Supplier<Optional<JsonNode>> found = () -> alerts.stream()
                .filter(alert -> alert.path("state").asText().equals(state)
                        && alert.path("summary").asText().equals(summary))
                .findFirst();
        pair.until(state + " " + summary, () -> found.get().isPresent());
        return found.get().orElseThrow();
    }

    private static String get(int port, String path) throws IOException {
        try (InputStream in =
                URI.create("http://127.0.0.1:" + port + path).toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
