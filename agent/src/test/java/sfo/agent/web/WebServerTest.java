package sfo.agent.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import javax.net.SocketFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.agent.cli.FakeOperations;
import sfo.agent.cli.ReadOnlyCommands;
import sfo.agent.history.History;
import sfo.agent.monitor.ActionLog;
import sfo.agent.monitor.ClusterView;
import sfo.agent.tls.TestKeys;
import sfo.agent.tls.Tls;
import sfo.config.load.Monitoring;
import sfo.config.load.Settings;
import sfo.protocol.peer.RemoteCommand;
import sfo.testing.Ports;

@Timeout(60)
class WebServerTest {
    private static final String TOKEN = "0123456789abcdef0123";

    private final FakeOperations agent = new FakeOperations();
    private final Routes routes = new Routes(
            agent::operations,
            Optional::empty,
            arguments -> ReadOnlyCommands.run(new RemoteCommand(arguments, 80), agent::operations, "http"),
            new Actions(
                    agent::operations,
                    new ActionLog(Path.of("target/no-actions"), new History("a", Path.of("target/no-actions")))),
            new ClusterView(FakeOperations.NO_REPORTS));
    private final InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), Ports.reserve());
    private SocketFactory sockets = SocketFactory.getDefault();

    WebServerTest() throws IOException {}

    private WebServer start(Optional<Path> token, Optional<Monitoring.Identity> tls) throws IOException {
        return WebServer.start(new Monitoring.Http(address, List.of("nas1.example.test"), token, tls), routes);
    }

    private String request(String line, String... headers) throws IOException {
        try (Socket socket = sockets.createSocket(address.getAddress(), address.getPort())) {
            String head = line + " HTTP/1.1\r\nConnection: close\r\n" + String.join("\r\n", headers) + "\r\n\r\n";
            socket.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private String get(String path) throws IOException {
        return request("GET " + path, "Host: localhost:1");
    }

    @Test
    void theApiAnswersAsTheCommandLineAndChangesNothing() throws Exception {
        WebServer server = start(Optional.empty(), Optional.empty());
        try (server) {
            for (String path : List.of(
                    "status",
                    "status/g1",
                    "members",
                    "history",
                    "check/g1",
                    "plan/g1",
                    "volumes",
                    "shares",
                    "targets",
                    "services",
                    "services/g1",
                    "backups",
                    "backups/a/16/17",
                    "plugins",
                    "certificates",
                    "outlook",
                    "alerts")) {
                assertThat(get("/api/v1/" + path))
                        .as(path)
                        .startsWith("HTTP/1.1 200")
                        .contains("application/json");
            }
            assertThat(get("/api/v1/members"))
                    .endsWith(routes.commands()
                            .apply(List.of("members", "--json"))
                            .out());
            agent.asked.clear();
            for (String path : List.of(
                    "/api/v1/failover/g1",
                    "/api/v1/status/nowhere",
                    "/api/v1/services/nowhere",
                    "/api/v1/snapshots/nowhere",
                    "/api/v1/status/-h",
                    "/api/v1/status/@x",
                    "/api/v1/",
                    "/../cluster.conf",
                    "/%2e%2e/cluster.conf",
                    "/missing.js")) {
                assertThat(get(path)).as(path).startsWith("HTTP/1.1 404");
            }
            assertThat(request("POST /api/v1/status", "Host: localhost")).startsWith("HTTP/1.1 405");
            assertThat(agent.asked).isEmpty();
            assertThat(get("/healthz")).as("nothing was observed yet").startsWith("HTTP/1.1 503");
        }
    }

    @Test
    void foreignHostNamesAndSitesAreRefused() throws Exception {
        WebServer server = start(Optional.empty(), Optional.empty());
        try (server) {
            for (String host : List.of("127.0.0.1:7802", "[::1]:7802", "NAS1.example.test")) {
                assertThat(request("GET /api/v1/members", "Host: " + host)).startsWith("HTTP/1.1 200");
            }
            for (String host : List.of("other.test", "127.0.0.1.other.test", "localhost.other.test:7802", "")) {
                assertThat(request("GET /api/v1/members", "Host: " + host)).startsWith("HTTP/1.1 421");
            }
            assertThat(request("GET /api/v1/members", "Host: localhost", "Sec-Fetch-Site: cross-site"))
                    .startsWith("HTTP/1.1 403");
        }
    }

    @Test
    void overTlsAllDataNeedsTheToken(@TempDir Path directory) throws Exception {
        Path token = Files.writeString(directory.resolve("token"), "\uFEFF" + TOKEN + " \r\n");
        Settings.Tls keys = TestKeys.of("a");
        Optional<Monitoring.Identity> tls = Optional.of(new Monitoring.Identity(keys.certificate(), keys.key()));
        Files.setPosixFilePermissions(token, PosixFilePermissions.fromString("rw-r--r--"));
        assertThatThrownBy(() -> start(Optional.of(token), tls)).hasMessageContaining("chmod 600");
        Files.setPosixFilePermissions(token, PosixFilePermissions.fromString("rw-------"));
        assertThatThrownBy(() -> start(
                        Optional.of(token),
                        Optional.of(new Monitoring.Identity(
                                keys.certificate(), TestKeys.of("b").key()))))
                .hasMessageContaining("is not the key of");

        sockets = Tls.context(TestKeys.of("b")).getSocketFactory();
        WebServer server = start(Optional.of(token), tls);
        try (server) {
            assertThat(get("/")).as("the page that asks for the token").startsWith("HTTP/1.1 200");
            for (String path : List.of("/healthz", "/metrics", "/api/v1/status", "/api/v1/outlook", "/api/v1/app.js")) {
                assertThat(get(path)).startsWith("HTTP/1.1 401");
            }
            String basic = Base64.getEncoder().encodeToString(("any:" + TOKEN).getBytes(StandardCharsets.UTF_8));
            assertThat(status("Bearer " + TOKEN)).startsWith("HTTP/1.1 200");
            assertThat(status("Basic " + basic)).startsWith("HTTP/1.1 200");
            assertThat(status("Bearer " + TOKEN + "0")).startsWith("HTTP/1.1 401");
            assertThat(status("Basic !")).startsWith("HTTP/1.1 401");
        }
    }

    @Test
    void oversizedRequestsAndSilentClientsAreDisconnected() throws Exception {
        WebServer server = start(Optional.empty(), Optional.empty());
        try (server;
                Socket silent = new Socket(address.getAddress(), address.getPort())) {
            silent.getOutputStream().write("GET / HT".getBytes(StandardCharsets.UTF_8));
            assertThat(isAnswered("X-Large: " + "x".repeat(20_000))).isFalse();
            assertThat(isAnswered("X-Small: " + "x".repeat(2_000))).isTrue();
            assertThat(silent.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void connectionsBeyondTheLimitAreClosedUntilOthersEnd() throws Exception {
        WebServer server = start(Optional.empty(), Optional.empty());
        List<Socket> idle = new ArrayList<>();
        try (server) {
            while (idle.size() < 256) {
                idle.add(new Socket(address.getAddress(), address.getPort()));
            }
            assertThat(isAnswered("X: 1")).isFalse();
            for (Socket socket : idle) {
                socket.close();
            }
            await().until(() -> isAnswered("X: 1"));
        }
    }

    private boolean isAnswered(String header) throws IOException {
        try {
            return request("GET /api/v1/members", "Host: localhost", header).startsWith("HTTP/1.1 200");
        } catch (SocketException reset) {
            return false;
        }
    }

    private String status(String authorization) throws IOException {
        return request("GET /api/v1/status", "Host: localhost", "Authorization: " + authorization);
    }
}
