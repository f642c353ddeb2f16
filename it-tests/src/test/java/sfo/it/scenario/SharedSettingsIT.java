package sfo.it.scenario;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.harness.Pair;
import sfo.it.harness.Reply;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;
import sfo.testing.LongTest;
import sfo.testing.Ports;

/** Alerts and the remote dashboard are set up by commands, by hand and from the example playbook. */
@LongTest
@Timeout(600)
class SharedSettingsIT {
    private final List<String> senders = new CopyOnWriteArrayList<>();
    private final HttpServer receiver =
            HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final String webhook = "http://127.0.0.1:" + receiver.getAddress().getPort() + "/hook";
    private final String port = String.valueOf(Ports.reserve());
    private final Path directory;
    private final Pair pair;

    SharedSettingsIT(@TempDir Path temporary) throws IOException {
        directory = temporary;
        pair = Pair.off(directory);
        Files.writeString(
                directory.resolve("a/sfo.conf"),
                "sfo.join { peers-file = \"" + Files.createFile(directory.resolve("a/peers.conf"))
                        + "\", authority-key = \"" + directory.resolve("keys/ca.key") + "\" }\n",
                APPEND);
        receiver.createContext("/", exchange -> {
            JsonNode alert = Json.MAPPER.readTree(exchange.getRequestBody());
            senders.add(alert.path("kind").asText() + " from "
                    + alert.path("appliance").asText());
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        receiver.start();
    }

    @AfterEach
    void stop() {
        pair.close();
        receiver.stop(0);
    }

    /** With curl, which verifies the certificate and its name. Returns the body, and the status on a line of its own. */
    private Exec.Output curl(String url, String... more) throws HostException {
        List<String> argv = new ArrayList<>(List.of(
                "curl",
                "--silent",
                "--show-error",
                "--noproxy",
                "*",
                "--cacert",
                directory.resolve("keys/ca.crt").toString(),
                "--write-out",
                "\\n%{http_code}",
                url));
        argv.addAll(List.of(more));
        return new Exec().run(Call.within(Duration.ofSeconds(60)), argv, "");
    }

    private static String urlOf(String appliance, JsonNode body) {
        return body.path("appliances").findParents("url").stream()
                .filter(one -> one.path("appliance").asText().equals(appliance))
                .findFirst()
                .orElseThrow()
                .path("url")
                .asText();
    }

    @Test
    void commandsReachEveryApplianceWithoutARestart() throws Exception {
        pair.serve();
        pair.b.must("alert", "set", "--webhook", webhook);
        pair.a.must("alert", "test");
        assertThat(senders).contains("TEST from a");

        JsonNode set = pair.b
                .must("dashboard", "set", "--remote", "on", "--actions", "on", "--port", port)
                .json()
                .path("body");
        String read = set.path("readToken").asText();
        for (String appliance : List.of("a", "b")) {
            assertThat(curl(urlOf(appliance, set) + "api/v1/status", "--oauth2-bearer", read)
                            .out())
                    .endsWith("200");
            assertThat(curl(urlOf(appliance, set) + "metrics").out()).endsWith("401");
        }
        movesFromTheDashboard(urlOf("b", set), set.path("operatorToken").asText());

        pair.a.terminate();
        pair.until("b reports a", () -> senders.contains("APPLIANCE_DOWN from b"));
        Reply rotated = pair.b.sfo("dashboard", "set", "--new-tokens");
        assertThat(rotated.exit()).isEqualTo(5);
        String newer = rotated.json().at("/body/readToken").asText();
        assertThat(curl(urlOf("b", set), "--oauth2-bearer", read).out()).endsWith("401");
        pair.a.start();
        pair.until(
                "a has caught up",
                () -> curl(urlOf("a", set), "--oauth2-bearer", newer).out().endsWith("200"));

        Path stored = pair.a.data().resolve("shared-settings.json");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(stored)))
                .isEqualTo("rw-------");
        assertThat(Files.readString(stored) + pair.a.said() + pair.b.said()).doesNotContain(read, newer);

        String host = URI.create(urlOf("b", set)).getHost();
        String named = urlOf(
                "b",
                pair.a
                        .must("dashboard", "set", "--domain", "example.test")
                        .json()
                        .path("body"));
        assertThat(curl(named, "--oauth2-bearer", newer, "--resolve", "b.example.test:" + port + ":" + host)
                        .out())
                .endsWith("200");
        pair.a.must("dashboard", "set", "--remote", "off");
        assertThat(curl(urlOf("b", set)).ok()).isFalse();
    }

    private void movesFromTheDashboard(String url, String token) throws Exception {
        Map<String, String> move =
                new HashMap<>(Map.of("action", "move", "group", Pair.GROUP, "appliance", "b", "reason", "new kernel"));
        pair.until("the move is accepted", () -> {
            String plan = curl(
                            url + "api/v1/actions/plan",
                            "--user",
                            "me:" + token,
                            "-H",
                            "X-Operator-Token: " + token,
                            "--data",
                            Json.text(move))
                    .out();
            move.put("hash", Json.MAPPER.readTree(plan).path("hash").asText());
            return curl(
                            url + "api/v1/actions/run",
                            "--user",
                            "me:" + token,
                            "-H",
                            "X-Operator-Token: " + token,
                            "--data",
                            Json.text(move))
                    .out()
                    .endsWith("202");
        });
        pair.until("b serves", () -> pair.serves(pair.b));
        assertThat(pair.b.must("history", Pair.GROUP).json().findValuesAsText("kind"))
                .contains("dashboard-move");
    }

    @Test
    void theSecondRunOfThePlaybookChangesNothing() throws Exception {
        pair.all.forEach(appliance -> appliance.start());
        pair.until("all agents answer", Duration.ofMinutes(2), pair::allUp);
        Path file = Files.writeString(directory.resolve("web.conf"), """
                group = web, members = [ a, b ]
                interfaces = [ { addresses = [ "10.77.0.100/24" ], nics { a = eth0, b = eth0 } } ]
                volumes = [ { name = tank, size = 64M } ]
                shares = [ { name = docs, protocol = smb, guest = true } ]
                """);
        Path inventory = Files.writeString(
                directory.resolve("inventory.json"),
                Json.text(Map.of(
                        "storage",
                        Map.of(
                                "hosts",
                                Map.of(
                                        "b",
                                        Map.of(
                                                "ansible_connection",
                                                "local",
                                                "ansible_become",
                                                false,
                                                "ansible_python_interpreter",
                                                "/usr/bin/python3"))))));
        String variables = Json.text(Map.of(
                "sfo_group_file",
                file.toString(),
                "sfo_directory",
                directory.resolve("b").toString(),
                "sfo_webhooks",
                List.of(webhook),
                "sfo_dashboard_port",
                port));
        List<String> playbook = List.of(
                "env",
                "LC_ALL=C.UTF-8",
                "ANSIBLE_HOME=" + directory.resolve("ansible"),
                "ANSIBLE_REMOTE_TMP=" + directory.resolve("ansible"),
                "SFO_SOCKET=" + pair.b.socket(),
                "PATH=" + Path.of("../agent/bin").toRealPath() + ":" + System.getenv("PATH"),
                "ansible-playbook",
                "--inventory",
                inventory.toString(),
                "--extra-vars",
                variables,
                "../agent/docs/ansible/playbook.yml");

        assertThat(new Exec().need(Call.within(Duration.ofMinutes(4)), playbook, ""))
                .contains("changed=5 ", "failed=0")
                .doesNotContain(webhook);
        assertThat(pair.serves(pair.a)).isTrue();
        pair.a.must("alert", "test");
        assertThat(new Exec().need(Call.within(Duration.ofMinutes(4)), playbook, ""))
                .contains("changed=0 ", "failed=0");
    }
}
