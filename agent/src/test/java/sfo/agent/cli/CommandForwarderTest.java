package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.cli.command.Session;
import sfo.agent.operations.PeerOperations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.json.Json;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.peer.ForwardedCommand;
import sfo.protocol.peer.RemoteCommand;

/** Commands that are typed on the standby b and run on the active appliance a. */
@Timeout(60)
class CommandForwarderTest {
    private final FakeOperations standby = new FakeOperations();
    private final FakeOperations active = new FakeOperations();
    private final List<ForwardedCommand> sent = new CopyOnWriteArrayList<>();
    private Function<ForwardedCommand, ForwardedCommand.Events> link = request -> ForwardedCommand.Events.refused("");
    private Path directory = Path.of("");
    private Path scratch = Path.of("");

    @BeforeEach
    void connect(@TempDir Path temporary) throws IOException {
        directory = temporary;
        standby.stateOfA = "up";
        scratch = Files.createDirectory(temporary.resolve("run"));
        ForwardedCommands receiver = new ForwardedCommands(active::operations, scratch);
        link = request -> receiver.answer("b", request);
        standby.peers = new PeerOperations() {
            @Override
            public String self() {
                return "b";
            }

            @Override
            public List<String> others() {
                return List.of("a");
            }

            @Override
            public CompletionStage<Reply> run(String appliance, RemoteCommand command) {
                throw new UnsupportedOperationException();
            }

            @Override
            public CompletionStage<ForwardedCommand.Events> forward(String appliance, ForwardedCommand request) {
                sent.add(request);
                return CompletableFuture.completedFuture(Json.read(Json.text(request), ForwardedCommand.class))
                        .thenApply(link);
            }
        };
    }

    private int type(FakeConsole console, String line) {
        return CommandForwarder.run(List.of(line.split(" ", -1)), console, standby::operations, 0, "root");
    }

    private Path secret(String permissions) throws IOException {
        Path file = Files.writeString(directory.resolve("password"), "correct horse\n");
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "share create g1 more --smb",
                "share destroy g1 docs -y",
                "target destroy g1 vm -y",
                "group set g1 -m auto -y",
                "setup group simple-failover g1 property -m auto -y"
            })
    void aChangeRunsOnTheActiveApplianceOnly(String line) {
        assertThat(type(FakeConsole.script(), line + " --json")).isZero();
        assertThat(active.asked).hasSize(1);
        assertThat(active.operators).extracting(Requests.Operator::user).containsExactly("root on b");
        assertThat(standby.asked).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "failover g1",
                "group destroy g1 -y",
                "status",
                "share create -h",
                "share create other s --smb",
                "share create --bad"
            })
    void otherCommandsRunLocally(String line) {
        type(FakeConsole.script(), line);
        assertThat(sent).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "job disable g1 nightly, auto disable g1 nightly",
        "job disable nightly, auto disable nightly",
        "auto disable nightly, auto disable nightly",
        "volume create g1/more --size 1G, cdp create g1/more --size 1G",
        "cdp create g1/more --size 1G, cdp create g1/more --size 1G"
    })
    void aRenamedCommandIsSentUnderTheNameThatThePreviousReleaseKnows(String typed, String expected) {
        standby.groups.set(
                0,
                FakeOperations.view(
                        FakeOperations.G1.withServices(
                                List.of(standby.services.getFirst().service())),
                        "a"));

        assertThat(type(FakeConsole.script(), typed)).isZero();
        assertThat(sent.getFirst().start().orElseThrow().arguments()).containsExactly(expected.split(" ", -1));
        assertThat(active.asked).hasSize(1);
        assertThat(standby.asked).isEmpty();
    }

    @Test
    void theReceiverDecidesWhatItRuns() {
        var start =
                new ForwardedCommand.Start(List.of("group", "destroy", "g1", "-y"), 0, "root", "/", false, false, 80);
        assertThat(link.apply(new ForwardedCommand("x", Optional.of(start), 0, Optional.empty(), false))
                        .refusal())
                .isNotEmpty();
        assertThat(link.apply(new ForwardedCommand("x", Optional.empty(), 0, Optional.empty(), false))
                        .refusal())
                .isNotEmpty();
        assertThat(active.asked).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "share destroy g1 docs -y",
                "user passwd g1 ann",
                "group add g1 c -y",
                "snapshot create tank now",
                "clients g1",
                "apply FILE -y"
            })
    void anApplianceOutsideTheGroupIsRefused(String line) throws IOException {
        Path file = Files.writeString(directory.resolve("g1.conf"), "group = g1, members = [ a, b, c ]");
        ForwardedCommands receiver = new ForwardedCommands(active::operations, scratch);
        link = request -> receiver.answer("c", request);
        FakeConsole console = FakeConsole.script();

        assertThat(type(console, line.replace("FILE", file.toString()))).isEqualTo(3);

        assertThat(console.err.toString()).contains("c is not a member of group g1");
        assertThat(active.asked).isEmpty();
    }

    @Test
    void aMemberMayChangeItsGroupBesideAForeignOne() {
        GroupDefinition foreign = new GroupDefinition(
                "g2", 1, "a", List.of("a", "c"), FakeOperations.G1.interfaces(), List.of(), List.of());
        active.groups.add(FakeOperations.view(foreign, "a"));

        assertThat(type(FakeConsole.script(), "share destroy g1 docs -y")).isZero();
        assertThat(active.asked).hasSize(1);
    }

    @Test
    void questionsReachTheOperator() {
        FakeConsole no = FakeConsole.person("no");
        assertThat(type(no, "target destroy g1 vm")).isEqualTo(3);
        assertThat(no.questions).hasSize(1);
        assertThat(active.asked).isEmpty();
        assertThat(type(FakeConsole.person("yes"), "target destroy g1 vm")).isZero();
        assertThat(active.asked).hasSize(1);
    }

    @Test
    void aSecretFileIsSentWithItsPermissionsAndRemovedAfterwards() throws IOException {
        FakeConsole console = FakeConsole.script();
        assertThat(type(console, "user add g1 alice --password " + secret("rw-r--r--")))
                .isEqualTo(2);
        assertThat(console.err.toString()).contains("chmod 600 " + directory.resolve("password"));
        assertThat(type(console, "user add g1 alice --password " + secret("rw-------")))
                .isZero();
        assertThat(active.asked).hasSize(1);
        assertThat(scratch).isEmptyDirectory();
    }

    @Test
    void aFileThatTheOperatorDidNotNameIsNotSent() throws IOException {
        String file = secret("rw-------").toString();
        link = request -> new ForwardedCommand.Events(
                List.of(
                        request.received() == 0
                                ? new ForwardedCommand.Event(ForwardedCommand.Kind.FILE, file)
                                : new ForwardedCommand.Event(ForwardedCommand.Kind.EXIT, "0")),
                "");
        type(FakeConsole.script(), "share create g1 more --smb");
        assertThat(sent.stream().flatMap(request -> request.reply().stream()))
                .isNotEmpty()
                .allMatch(reply -> reply.text().isEmpty());
    }

    @Test
    void lostResponsesRepeatNeitherTheChangeNorAQuestion() {
        var direct = link;
        link = request -> {
            ForwardedCommand.Events response = direct.apply(request);
            if (sent.size() % 2 == 0) {
                throw new UncheckedIOException(new IOException("connection reset"));
            }
            return response;
        };
        FakeConsole console = FakeConsole.person("yes");
        assertThat(type(console, "target destroy g1 vm")).isZero();
        assertThat(console.questions).hasSize(1);
        assertThat(active.asked).hasSize(1);
    }

    @Test
    void anApplianceThatIsKnownToBeDownIsNotWaitedFor() {
        standby.stateOfA = "unreachable";
        assertThat(type(FakeConsole.script(), "share destroy g1 docs -y")).isZero();
        assertThat(sent).isEmpty();
    }

    @Test
    void anApplianceThatAnswersHellosIsUsedBeforeTheClusterNoticesItsReturn() {
        standby.stateOfA = "unreachable";
        Session session = new Session(
                FakeConsole.script(), standby::operations, 0, "root", Clock.fixed(FakeOperations.NOW, ZoneOffset.UTC));
        List<String> command = List.of("share", "destroy", "g1", "docs");
        assertThat(ForwardingRoute.of(command, session)).isEmpty();
        standby.lastHelloOfA = FakeOperations.NOW.minusSeconds(1);
        assertThat(ForwardingRoute.of(command, session)).contains("a");
    }

    @Test
    void withoutTheOtherAgentTheCommandRunsHere() {
        link = request -> {
            throw new UncheckedIOException(new IOException("cannot connect"));
        };
        type(FakeConsole.script(), "share create g1 more --smb");
        assertThat(standby.asked).hasSize(1);
    }

    @Test
    void aRestartOfTheOtherAgentNeedsAttentionAndRunsNothingHere() {
        link = request -> new ForwardedCommands(active::operations, scratch).answer("b", request);
        FakeConsole console = FakeConsole.script();
        assertThat(type(console, "share create g1 more --smb --json")).isEqualTo(5);
        assertThat(Json.read(console.out.toString(), Answer.class).exit()).isEqualTo(ExitCode.NEEDS_ATTENTION);
        assertThat(standby.asked).isEmpty();
    }
}
