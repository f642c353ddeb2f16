package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.HelloServer;
import sfo.agent.membership.PeerEndpoint;
import sfo.agent.operations.local.appliance.LocalPeers;
import sfo.agent.tls.Keys;
import sfo.agent.tls.Tls;
import sfo.config.load.Settings;
import sfo.protocol.json.Json;
import sfo.protocol.peer.RemoteCommand;

/**
 * Appliance a queries four peers over TLS on loopback: "b" answers, "down" refuses the connection, and "hung" and "old"
 * do not answer.
 */
@Timeout(90)
class SwitchGroupTest {
    private static final String HOST = "127.0.0.1";

    @TempDir
    static Path keys = Path.of("set by JUnit");

    private final FakeOperations a = new FakeOperations();
    private final FakeOperations b = new FakeOperations();
    private final FakeConsole script = FakeConsole.script();
    private final List<AutoCloseable> open = new ArrayList<>();
    private final List<Settings.Peer> peers = new ArrayList<>();

    @BeforeEach
    void connect() throws IOException {
        Keys.make(keys, List.of("a", "b", "old"));
        HelloClient client = new HelloClient(tls("a"));
        open.add(client);
        a.peers = new LocalPeers("a", peers, client);
        serve(
                "b",
                List.of(new PeerEndpoint<>(
                        RemoteCommand.PATH,
                        RemoteCommand.class,
                        (caller, command) -> ReadOnlyCommands.run(command, b::operations, caller))));
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : open) {
            resource.close();
        }
    }

    private static SSLContext tls(String name) {
        return Tls.context(
                new Settings.Tls(keys.resolve(name + ".key"), keys.resolve(name + ".crt"), keys.resolve("ca.crt")));
    }

    private ServerSocket listen(String name) throws IOException {
        ServerSocket socket = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
        open.add(socket);
        peers.add(new Settings.Peer(name, HOST, 1, socket.getLocalPort(), HOST));
        return socket;
    }

    private void serve(String name, List<PeerEndpoint<?>> endpoints) throws IOException {
        ServerSocket reserved = listen(name);
        reserved.close();
        HelloServer server = new HelloServer(HOST, reserved.getLocalPort(), tls(name), () -> {
            throw new AssertionError("no hello is expected");
        });
        open.add(server);
        server.serve(endpoints);
    }

    @Test
    void showsEachMembersOwnAnswer() throws IOException {
        listen("down").close();
        b.groups.set(0, FakeOperations.view(FakeOperations.G1, "b"));

        assertThat(script.types(a, "switch group g1 show group"))
                .as("%s", script.err)
                .isZero();

        assertThat(script.out)
                .containsPattern("(?s)== a ==.*Active +a .*== b ==.*Active +b ")
                .doesNotContain("== down");
    }

    @Test
    void reportsUnreachableAndOlderAppliancesBesideTheAnswers() throws IOException {
        listen("hung");
        serve("old", List.of());
        listen("down").close();

        assertThat(script.types(a, "switch group plugin list --usable --json")).isEqualTo(6);

        JsonNode body = Json.MAPPER.readTree(script.out.toString()).path("body");
        assertThat(body.findValuesAsText("appliance")).containsExactly("a", "b", "down", "hung", "old");
        assertThat(body.findValuesAsText("outcome"))
                .containsExactly("ANSWERED", "ANSWERED", "UNREACHABLE", "UNREACHABLE", "TOO_OLD");
        assertThat(body.path(1).path("result").findValuesAsText("name")).containsExactly("samba");
        assertThat(body.path(3).path("error").asText()).contains("timed out");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "failover g1 -y",
                "setup group simple-failover g1 destroy -y",
                "share import g1 pom.xml --dry-run",
                "backup export a 17",
                "plugin install Xfs -y",
                "switch group status",
                "watch",
                "@pom.xml"
            })
    void bothTheCallerAndTheReceiverRefuseOtherCommands(String line) {
        assertThat(script.types(a, "switch group " + line)).isEqualTo(2);
        assertThat(script.err).contains("expected a read-only command");

        RemoteCommand.Output output = a.peers
                .run("b", new RemoteCommand(List.of(line.split(" ")), 80))
                .toCompletableFuture()
                .join()
                .output();

        assertThat(output.exit()).isEqualTo(3);
        assertThat(output.err()).startsWith("Only these read-only commands");
        assertThat(b.asked).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"volume show, cdp show", "cdp show, cdp show", "job list, auto list", "auto list, auto list"})
    void aRenamedCommandIsSentUnderTheNameThatThePreviousReleaseKnows(String typed, String expected)
            throws IOException {
        serve(
                "old",
                List.of(new PeerEndpoint<>(
                        RemoteCommand.PATH,
                        RemoteCommand.class,
                        (caller, command) ->
                                new RemoteCommand.Output(0, "got " + String.join(" ", command.arguments()), ""))));

        assertThat(script.types(a, "switch group " + typed))
                .as("%s", script.out)
                .isZero();

        assertThat(script.out).contains("got " + expected);
    }

    @Test
    void allowedCommandsHaveNoSubcommandsAndNoFileArguments() {
        assertThat(ReadOnlyCommands.ALLOWED).allSatisfy(name -> {
            CommandLine command = CommandRunner.tree(80, verb -> {});
            for (String word : name.split(" ", -1)) {
                command = Objects.requireNonNull(command.getSubcommands().get(word));
            }
            assertThat(command.getSubcommands()).isEmpty();
            assertThat(command.getCommandSpec().args())
                    .noneMatch(argument -> argument.paramLabel().matches(".*(FILE|PATH|DIR).*"));
            assertThat(String.join(
                            " ",
                            SwitchCommands.Group.class
                                    .getAnnotation(Command.class)
                                    .description()))
                    .contains(name);
        });
    }

    @Test
    void theWireFormatIsStable() {
        assertThat(Json.text(new RemoteCommand(List.of("status"), 80)))
                .isEqualTo("{\"arguments\":[\"status\"],\"width\":80}");
        assertThat(Json.read("{\"err\":\"e\",\"exit\":3,\"out\":\"o\"}", RemoteCommand.Output.class))
                .isEqualTo(new RemoteCommand.Output(3, "o", "e"));
    }
}
