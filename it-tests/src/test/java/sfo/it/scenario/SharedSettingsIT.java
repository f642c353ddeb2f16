package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Shell;
import sfo.it.harness.Reply;
import sfo.it.harness.WebhookReceiver;
import sfo.protocol.json.Json;
import sfo.testing.LongTest;
import sfo.testing.Ports;

/** Alerts and the remote dashboard are set up by commands, by hand and from the example playbook. */
@LongTest
@Execution(ExecutionMode.CONCURRENT)
class SharedSettingsIT extends Scenario {
    private String port;
    private WebhookReceiver receiver;

    @BeforeEach
    void createCluster() throws IOException {
        create(simulatedHosts().withoutVolume());
        port = String.valueOf(Ports.reserve());
        receiver = cluster.closeAtEnd(new WebhookReceiver());
        a.addSettings("sfo.join { peers-file = \"%s\", authority-key = \"%s/keys/ca.key\" }"
                .formatted(Files.createFile(a.home().resolve("peers.conf")), cluster.folder()));
    }

    /** Verifies the certificate and its name. Returns the body and then the status, which is 000 without a connection. */
    private String curl(String... arguments) {
        return curlTrusting(cluster.folder().resolve("keys/ca.crt"), arguments);
    }

    private static String curlTrusting(Path authority, String... arguments) {
        List<String> argv = new ArrayList<>(List.of("curl", "--silent", "--show-error", "--noproxy", "*"));
        argv.addAll(List.of("--cacert", authority.toString(), "--write-out", "\\n%{http_code}"));
        argv.addAll(List.of(arguments));
        return Shell.LOCAL.exec(argv.toArray(String[]::new)).out();
    }

    private static String url(Node node, Reply settings) {
        return settings.json().at("/body/appliances").findParents("url").stream()
                .filter(entry -> entry.path("appliance").asText().equals(node.name()))
                .findFirst()
                .orElseThrow()
                .path("url")
                .asText();
    }

    @Test
    void commandsReachEveryApplianceWithoutARestart() throws IOException {
        cluster.serve();
        b.sfo.must("alert set --webhook", receiver.url());
        a.sfo.must("alert test");
        assertThat(receiver.find(Map.of("kind", "TEST", "appliance", "a"))).isPresent();

        Reply set = b.sfo.must("dashboard set --remote on --actions on --port", port);
        String token = set.json().at("/body/readToken").asText();
        for (Node node : cluster.nodes()) {
            assertThat(curl(url(node, set) + "api/v1/status", "--oauth2-bearer", token))
                    .endsWith("200");
            assertThat(curl(url(node, set) + "metrics")).endsWith("401");
        }
        moveFromTheDashboard(set);

        a.killAgent();
        receiver.await(Map.of("kind", "APPLIANCE_DOWN", "appliance", "b"));
        Reply rotated = b.sfo.expect(5, "dashboard set --new-tokens");
        String newToken = rotated.json().at("/body/readToken").asText();
        assertThat(curl(url(b, set) + "metrics", "--oauth2-bearer", token)).endsWith("401");
        a.start();
        until(
                "a has caught up",
                () -> curl(url(a, set), "--oauth2-bearer", newToken).endsWith("200"));
        Path stored = a.data().resolve("shared-settings.json");
        assertThat(Files.getPosixFilePermissions(stored)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(Files.readString(stored) + a.log() + b.log()).doesNotContain(token, newToken);

        String named = url(b, a.sfo.must("dashboard set --domain example.test"));
        assertThat(curl(named, "--oauth2-bearer", newToken, "--resolve", "b.example.test:" + port + ":" + b.address()))
                .endsWith("200");
        a.sfo.must("dashboard set --remote off");
        assertThat(curl(url(b, set))).endsWith("000");
    }

    @Test
    void theCertificateForBrowsersVerifiesEveryDashboard() throws IOException {
        cluster.start();
        b.sfo.must("dashboard set --remote on --domain example.test --port", port);
        Path authority = Files.writeString(
                cluster.folder().resolve("browser.crt"),
                b.sfo.must("dashboard ca").json().path("certificate").asText());

        for (Node node : cluster.nodes()) {
            for (String host : List.of(node.address(), node.name(), node.name() + ".example.test")) {
                String route = "::" + node.address() + ":" + port;
                assertThat(curlTrusting(authority, "https://" + host + ":" + port + "/metrics", "--connect-to", route))
                        .as(host)
                        .endsWith("401");
            }
        }
        a.killAgent();
        assertThat(b.sfo.expect(3, "dashboard ca").json().path("text").asText()).contains("a: ", "CA's key");
    }

    private void moveFromTheDashboard(Reply settings) throws IOException {
        Map<String, String> move =
                new HashMap<>(Map.of("action", "move", "group", GROUP, "appliance", "b", "reason", "new kernel"));
        b.sfo.awaitDryRun("move demo --to b");
        JsonNode plan = Json.MAPPER.readTree(post(settings, "plan", move));
        move.put("hash", plan.path("hash").asText());
        assertThat(post(settings, "run", move)).endsWith("202");
        b.sfo.awaitServing();
        until(
                "the move is in the history",
                () -> a.sfo.history()
                        .valueStream()
                        .anyMatch(row -> row.path("kind").asText().equals("move")
                                && row.path("operator").asText().startsWith("dashboard at ")));
    }

    private String post(Reply settings, String action, Map<String, String> body) {
        String token = settings.json().at("/body/operatorToken").asText();
        String url = url(b, settings) + "api/v1/actions/" + action;
        return curl(url, "--user", "me:" + token, "-H", "X-Operator-Token: " + token, "--data", Json.text(body));
    }

    @Test
    void secondRunOfThePlaybookChangesNothing() throws IOException {
        cluster.start();
        Files.writeString(cluster.folder().resolve("demo.conf"), """
                group = demo, members = [ a, b ]
                interfaces = [ { addresses = [ "10.77.0.100/24" ], nics { a = eth0, b = eth0 } } ]
                volumes = [ { name = tank, size = 64M } ]
                shares = [ { name = docs, protocol = smb, guest = true } ]
                """);
        Files.writeString(cluster.folder().resolve("inventory.yml"), """
                storage:
                  hosts:
                    b: { ansible_connection: local, ansible_become: false, ansible_python_interpreter: /usr/bin/python3 }
                """);
        String playbook = """
                export LC_ALL=C.UTF-8 ANSIBLE_HOME=%1$s/ansible ANSIBLE_REMOTE_TMP=%1$s/ansible
                export SFO_SOCKET=%2$s PATH="$PWD/../agent/bin:$PATH"
                ansible-playbook --inventory %1$s/inventory.yml ../agent/docs/ansible/playbook.yml --extra-vars \\
                    '{ sfo_group_file: %1$s/demo.conf, sfo_directory: %1$s/b, sfo_webhooks: ["%3$s"], sfo_dashboard_port: "%4$s" }'
                """.formatted(cluster.folder(), b.socket(), receiver.url(), port);

        assertThat(b.sh(playbook)).contains("changed=5 ", "failed=0").doesNotContain(receiver.url());
        assertThat(cluster.active()).contains(a);
        a.sfo.must("alert test");
        assertThat(b.sh(playbook)).contains("changed=0 ", "failed=0");
    }
}
