package sfo.agent.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import jakarta.mail.internet.MimeMessage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.subethamail.smtp.auth.EasyAuthenticationHandlerFactory;
import org.subethamail.smtp.auth.LoginFailedException;
import org.subethamail.wiser.Wiser;
import sfo.agent.rules.alert.ActiveAlert;
import sfo.agent.rules.alert.Alert;
import sfo.agent.rules.alert.AlertRules;
import sfo.agent.rules.alert.Notice;
import sfo.agent.startup.HttpLimits;
import sfo.config.load.Monitoring;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;
import sfo.testing.Ports;

/** Delivers to real receivers on the loopback interface. */
@Timeout(60)
class ChannelsTest {
    private static final String HOSTILE = "Größe $(touch x) <b>\r\nBcc: other@example.test";

    private final List<JsonNode> received = new CopyOnWriteArrayList<>();
    private final AtomicInteger status = new AtomicInteger(200);
    private final AtomicInteger attempts = new AtomicInteger();
    private final HttpServer receiver;
    private final Webhook webhook;

    ChannelsTest() throws IOException {
        HttpLimits.apply();
        receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/SECRET", exchange -> {
            JsonNode body = Json.MAPPER.readTree(exchange.getRequestBody().readAllBytes());
            int answer = body.path("summary").asText().equals("invalid") ? 400 : status.get();
            if (answer == 200) {
                received.add(body);
            }
            attempts.incrementAndGet();
            exchange.sendResponseHeaders(answer, -1);
            exchange.close();
        });
        receiver.start();
        webhook = new Webhook(
                URI.create("http://127.0.0.1:" + receiver.getAddress().getPort() + "/SECRET"));
    }

    @AfterEach
    void stopReceiver() {
        receiver.stop(0);
    }

    private static Message message(String summary) {
        Alert alert = new Alert(
                Alert.Kind.APPLIANCE_DOWN, "a", Alert.Severity.CRITICAL, summary, "No heartbeats.", "sfo failover g1");
        return Message.of("b", new Notice(Notice.State.FIRING, alert, Instant.EPOCH));
    }

    @Test
    void aWebhookGetsTheDocumentedFields() throws IOException {
        webhook.send(message(HOSTILE));
        assertThat(received.get(0).fieldNames())
                .toIterable()
                .containsExactlyInAnyOrder(
                        "id",
                        "appliance",
                        "state",
                        "kind",
                        "subject",
                        "severity",
                        "summary",
                        "detail",
                        "command",
                        "since",
                        "at",
                        "title",
                        "text");
        assertThat(received.get(0).path("summary").asText()).isEqualTo(HOSTILE);
        assertThat(received.get(0).path("text").asText()).endsWith("On b, run: sfo failover g1");
        assertThat(webhook.name()).doesNotContain("SECRET");
    }

    @Test
    void aReceiverThatWasDownGetsTheNewestMessagesInOrder() {
        status.set(503);
        try (Outbox outbox = new Outbox(webhook, Duration.ofMillis(1))) {
            IntStream.range(0, Outbox.CAPACITY + 20).forEach(i -> outbox.add(message("m" + i)));
            outbox.start();
            await().atMost(Duration.ofSeconds(50)).until(() -> attempts.get() > 2);
            status.set(200);
            await().atMost(Duration.ofSeconds(50)).until(() -> received.size() == Outbox.CAPACITY);
        }
        assertThat(received)
                .map(body -> body.path("summary").asText())
                .isEqualTo(IntStream.range(20, Outbox.CAPACITY + 20)
                        .mapToObj(i -> "m" + i)
                        .toList());
    }

    @Test
    void aRejectedMessageDoesNotHoldUpTheNext() {
        try (Outbox outbox = new Outbox(webhook, Duration.ofHours(1))) {
            outbox.add(message("invalid"));
            outbox.add(message("valid"));
            outbox.start();
            await().atMost(Duration.ofSeconds(50)).until(() -> received.size() == 1);
        }
        assertThat(attempts).hasValue(2);
    }

    @Test
    void mailCarriesTheTextAndNoInjectedHeader() throws Exception {
        int port = Ports.reserve();
        Wiser server = Wiser.create(org.subethamail.smtp.server.SMTPServer.port(port)
                .bindAddress(InetAddress.getLoopbackAddress())
                .hostName("localhost"));
        server.start();
        try {
            mailer(port, Monitoring.Security.NONE).send(message(HOSTILE));
            assertThatThrownBy(() -> mailer(port, Monitoring.Security.STARTTLS).send(message("clear text")))
                    .hasMessageContaining("STARTTLS");
        } finally {
            server.stop();
        }
        assertThat(server.getMessages()).singleElement().satisfies(mail -> {
            MimeMessage parsed = mail.getMimeMessage();
            assertThat(mail.getEnvelopeReceiver()).isEqualTo("ops@example.test");
            assertThat(parsed.getSubject()).startsWith("[CRITICAL] b: Größe");
            assertThat(parsed.getHeader("Bcc")).isNull();
            assertThat((String) parsed.getContent()).contains("On b, run: sfo failover g1");
        });
    }

    @Test
    void mailGreetsWithAnAddressIfTheApplianceNameHasNoDomain() throws Exception {
        int port = Ports.reserve();
        List<String> greetings = new CopyOnWriteArrayList<>();
        var server = org.subethamail.smtp.server.SMTPServer.port(port)
                .bindAddress(InetAddress.getLoopbackAddress())
                .hostName("localhost")
                .messageHandler((context, from, to, data) ->
                        greetings.add(context.getHelo().orElseThrow()))
                .build();
        server.start();
        try {
            mailer(port, Monitoring.Security.NONE).send(message("greeting"));
        } finally {
            server.stop();
        }
        assertThat(greetings).containsExactly("[127.0.0.1]");
    }

    @Test
    void mailLogsInWithThePasswordFromAFile(@TempDir Path directory) throws Exception {
        int port = Ports.reserve();
        Wiser server = Wiser.create(org.subethamail.smtp.server.SMTPServer.port(port)
                .bindAddress(InetAddress.getLoopbackAddress())
                .hostName("localhost")
                .requireAuth(true)
                .authenticationHandlerFactory(new EasyAuthenticationHandlerFactory((user, password, context) -> {
                    if (!user.equals("sfo") || !password.equals("right")) {
                        throw new LoginFailedException();
                    }
                })));
        Path file = Files.writeString(directory.resolve("password"), "wrong\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        Mailer mailer = new Mailer(new Monitoring.Mail(
                "127.0.0.1",
                port,
                Monitoring.Security.NONE,
                "sfo@example.test",
                List.of("ops@example.test"),
                Optional.of(new Monitoring.Login("sfo", file))));
        server.start();
        try {
            assertThatThrownBy(() -> mailer.send(message("first"))).hasMessageContaining("535");
            Files.writeString(file, "right\r\n");
            mailer.send(message("second"));
        } finally {
            server.stop();
        }
        assertThat(server.getMessages()).hasSize(1);
    }

    private static Mailer mailer(int port, Monitoring.Security security) {
        return new Mailer(new Monitoring.Mail(
                "127.0.0.1", port, security, "sfo@example.test", List.of("ops@example.test"), Optional.empty()));
    }

    @Test
    void aCommandGetsTheMessageAsDataAndItsFailureIsReported(@TempDir Path directory) throws IOException {
        String script = "cd \"$0\" && cat >json && printf %s \"$SFO_ALERT_TEXT\" >text";
        Message message = message("$(touch x) `touch x`");
        new LocalCommand(List.of("/bin/sh", "-c", script, directory.toString()), new Exec()).send(message);
        assertThat(Json.read(Files.readString(directory.resolve("json")), Message.class))
                .isEqualTo(message);
        assertThat(directory.resolve("text")).hasContent(message.text());
        assertThat(directory.resolve("x")).doesNotExist();

        assertThatThrownBy(() -> new LocalCommand(List.of("/bin/sh", "-c", "echo no route >&2; exit 4"), new Exec())
                        .send(message))
                .hasMessage("it exited with code 4. no route");
    }

    @Test
    void activeAlertsSurviveARestartAndADamagedFileIsIgnored(@TempDir Path directory) throws IOException {
        AlertFile file = new AlertFile(directory.resolve("alerts.json"));
        List<ActiveAlert> active = List.of(new ActiveAlert(AlertRules.monitoringFailed("b", "why"), Instant.EPOCH));
        file.write(active);
        assertThat(file.read()).isEqualTo(active);
        Files.writeString(file.file(), "{\"active\":[{");
        assertThat(file.read()).isEmpty();
    }
}
