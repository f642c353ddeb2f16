package sfo.agent.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.alert.Alert;
import sfo.agent.rules.alert.Notice;
import sfo.agent.startup.HttpLimits;
import sfo.protocol.json.Json;

/** Delivers to local receivers that imitate each service and reject payloads that violate its documented schema. */
@Timeout(60)
class WebhookFormatsTest {
    private static final String MARKUP =
            "<!channel> @everyone <https://x.test|y> **b** ``` [l](https://x.test) & Größe";

    private final List<JsonNode> received = new CopyOnWriteArrayList<>();
    private final HttpServer server;

    WebhookFormatsTest() throws IOException {
        HttpLimits.apply();
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receive("slack", (url, body) -> isText(body.path("text"), 40_000));
        receive("mattermost", (url, body) -> isText(body.path("text"), 16_383));
        receive("discord", (url, body) -> isText(body.path("content"), 2_000));
        receive("teams", (url, body) -> isCard(body) && body.toString().getBytes(UTF_8).length < 28_000);
        receive(
                "gotify",
                (url, body) -> "token=T".equals(url.getQuery())
                        && isText(body.path("message"), Integer.MAX_VALUE)
                        && body.path("priority").isInt()
                        && !body.has("id"));
        receive(
                "ntfy",
                (url, body) -> url.getPath().equals("/ntfy/")
                        && body.path("topic").asText().equals("hook")
                        && body.path("message").asText().getBytes(UTF_8).length <= 4_096
                        && body.path("priority").asInt() >= 1
                        && body.path("priority").asInt() <= 5);
        server.start();
    }

    private static boolean isText(JsonNode node, int longest) {
        return node.isTextual() && !node.asText().isEmpty() && node.asText().length() <= longest;
    }

    private static boolean isCard(JsonNode body) {
        JsonNode attachment = body.path("attachments").path(0);
        return body.path("type").asText().equals("message")
                && attachment.path("contentType").asText().equals("application/vnd.microsoft.card.adaptive")
                && attachment.at("/content/type").asText().equals("AdaptiveCard")
                && attachment.at("/content/version").isTextual()
                && attachment.at("/content/body").isArray();
    }

    private void receive(String service, BiPredicate<URI, JsonNode> valid) {
        server.createContext("/" + service, exchange -> {
            JsonNode body = Json.MAPPER.readTree(exchange.getRequestBody().readAllBytes());
            received.add(body);
            exchange.sendResponseHeaders(valid.test(exchange.getRequestURI(), body) ? 204 : 400, -1);
            exchange.close();
        });
    }

    @AfterEach
    void stopServer() {
        server.stop(0);
    }

    private JsonNode send(String prefix, String service, String detail) throws IOException {
        Alert alert = new Alert(
                Alert.Kind.APPLIANCE_DOWN, "a", Alert.Severity.CRITICAL, "a is down", detail, "sfo failover g1");
        new Webhook(URI.create(
                        prefix + "http://127.0.0.1:" + server.getAddress().getPort() + "/" + service + "/hook?token=T"))
                .send(Message.of("b", new Notice(Notice.State.FIRING, alert, Instant.EPOCH)));
        return received.get(received.size() - 1);
    }

    private JsonNode send(String service, String detail) throws IOException {
        return send(service + "+", service, detail);
    }

    @ParameterizedTest
    @ValueSource(strings = {"slack", "mattermost", "discord", "teams", "gotify", "ntfy"})
    void aLongMessageIsAcceptedAndKeepsItsCommand(String service) throws IOException {
        assertThat(send(service, "\uD83D\uDCBE``&\n".repeat(20_000)).toString())
                .contains("a is down", "sfo failover g1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"discord", "teams", "gotify", "ntfy"})
    void theseReceiversRejectThePlainFormat(String service) {
        assertThatThrownBy(() -> send("", service, "")).isInstanceOf(Channel.Rejected.class);
    }

    @Test
    void messageTextIsNotInterpretedAsMarkup() throws IOException {
        JsonNode slack = send("slack", MARKUP);
        assertThat(slack.path("text").asText()).doesNotContain("<", ">").contains("&lt;!channel&gt;", "&amp; Größe");
        assertThat(slack.path("mrkdwn").asBoolean(true)).isFalse();

        JsonNode discord = send("discord", MARKUP);
        assertThat(discord.at("/allowed_mentions/parse").toString()).isEqualTo("[]");
        assertThat(discord.path("content").asText().split("```", -1))
                .hasSize(3)
                .startsWith("")
                .endsWith("");
        String mattermost = send("mattermost", MARKUP).path("text").asText();
        assertThat(mattermost.split("```", -1)).hasSize(3).startsWith("").endsWith("");
        assertThat(mattermost).doesNotContain("<");

        JsonNode teams = send("teams", MARKUP);
        assertThat(teams.findValuesAsText("type")).doesNotContain("TextBlock");
        assertThat(teams.findValuesAsText("text")).contains(MARKUP);
        assertThat(send("gotify", MARKUP).findValuesAsText("contentType")).containsExactly("text/plain");
        assertThat(send("ntfy", MARKUP).path("message").asText()).contains(MARKUP);
    }
}
