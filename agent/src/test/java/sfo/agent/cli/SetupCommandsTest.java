package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.join.JoinService;
import sfo.agent.join.JoinToken;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.Introductions;
import sfo.agent.membership.PeerRegistry;
import sfo.agent.tls.Tls;
import sfo.config.load.Settings;
import sfo.config.load.SettingsFile;
import sfo.protocol.json.Json;
import sfo.protocol.peer.Introduction;
import sfo.protocol.peer.JoinRequest;
import sfo.testing.HostTest;
import sfo.testing.LongTest;
import sfo.testing.Ports;

/** Runs {@code sfo init} and {@code sfo join} against a real join service on loopback addresses. */
@HostTest
@Timeout(180)
class SetupCommandsTest {
    @TempDir
    Path root = Path.of("set by JUnit");

    private final String network = Ports.loopbackNetwork();
    private final List<JoinService> services = new ArrayList<>();
    private FakeConsole console = FakeConsole.script();

    @AfterEach
    void stop() {
        services.forEach(JoinService::close);
    }

    private int run(FakeConsole with, String line) {
        console = with;
        console.local = true;
        return console.types(new FakeOperations(), line);
    }

    private String error() {
        return console.err.toString().replaceAll("\\s+", " ");
    }

    private String options(String name, int host) {
        return " --name " + name + " --address " + network + host + " --directory " + root.resolve(name + host);
    }

    private Settings settings(String directory) {
        return SettingsFile.load(root.resolve(directory).resolve("sfo.conf"));
    }

    private String init() {
        assertThat(run(FakeConsole.script(), "init --ping-target 10.77.0.254" + options("a", 1)))
                .as(error())
                .isZero();
        return console.out.toString().replaceFirst("(?s).*sfo join (\\S+).*", "$1");
    }

    private JoinService startIssuer(Clock clock) {
        stop();
        JoinService service = JoinService.start(new PeerRegistry(settings("a1")), clock);
        services.add(service);
        return service;
    }

    private int join(String token, String name, int host) {
        return run(FakeConsole.script(), "join " + token + options(name, host));
    }

    @Test
    void theDialogueAsksAgainAfterABadAnswer() {
        FakeConsole person = FakeConsole.person("ca", "nas1", "nowhere", network + 1, "", "10.77.0.254, 10.78.0.254");

        assertThat(run(person, "init --directory " + root.resolve("etc")))
                .as(error())
                .isZero();

        Settings settings = settings("etc");
        assertThat(settings.appliance()).isEqualTo("nas1");
        assertThat(settings.mirrorAddress()).isEqualTo(network + 1);
        assertThat(settings.encryptDrbd()).isTrue();
        assertThat(settings.witnesses()).containsExactly("10.77.0.254", "10.78.0.254");
        assertThat(root.resolve("etc").toFile().list())
                .containsExactlyInAnyOrder(
                        "sfo.conf", "peers.conf", "join-tokens.json", "ca.key", "ca.crt", "nas1.key", "nas1.crt");
    }

    @Test
    void drbdIsEncryptedOnAStorageNetworkToo() {
        assertThat(run(FakeConsole.script(), "init --mirror-address " + network + 9 + options("a", 1)))
                .as(error())
                .isZero();

        assertThat(settings("a1").encryptDrbd()).isTrue();
    }

    @Test
    void aTokenWorksOnceEvenAcrossARestartAndNoKeyLeavesItsHost() throws IOException {
        String token = init();
        assertThat(root.resolve("a1/join-tokens.json"))
                .content()
                .doesNotContain(JoinToken.parse(token).secret());
        startIssuer(Clock.systemUTC()).issue(Duration.ofHours(1), Optional.empty());

        assertThat(run(FakeConsole.person(token), "join -y" + options("b", 2)))
                .as(error())
                .isZero();

        Settings b = settings("b2");
        Tls.check(b.tls(), "b");
        assertThat(b.peers()).containsExactly(new Settings.Peer("a", network + 1, 7800, 7801, network + 1));
        assertThat(b.witnesses()).containsExactly("10.77.0.254");
        assertThat(settings("a1").peers()).extracting(Settings.Peer::appliance).containsExactly("b");
        assertThat(root.resolve("b2").toFile().list())
                .containsExactlyInAnyOrder("sfo.conf", "peers.conf", "ca.crt", "b.key", "b.crt");
        assertThat(root.resolve("a1/b.key")).doesNotExist();
        assertThat(PosixFilePermissions.toString(
                        Files.getPosixFilePermissions(b.tls().key())))
                .isEqualTo("rw-------");

        startIssuer(Clock.systemUTC());
        assertThat(join(token, "c", 3)).isEqualTo(3);
        assertThat(error()).contains("already used");
        assertThat(root.resolve("c3")).isEmptyDirectory();
    }

    @Test
    @LongTest
    void expiredAndRevokedTokensAreRefused() throws IOException {
        String token = init();
        JoinService later = startIssuer(Clock.offset(Clock.systemUTC(), Duration.ofHours(2)));
        assertThat(join(token, "b", 2)).isEqualTo(3);
        assertThat(error()).contains("cannot connect");

        String fresh = later.issue(Duration.ofHours(1), Optional.empty()).token();
        assertThat(join(token, "b", 2)).isEqualTo(3);
        assertThat(error()).contains("revoked or expired");

        assertThat(later.revokeAll()).isOne();
        assertThat(join(fresh, "b", 2)).isEqualTo(3);
        assertThat(settings("a1").peers()).isEmpty();
    }

    @Test
    @LongTest
    void mistakesDoNotUseUpTheToken() {
        String token = init();
        startIssuer(Clock.systemUTC());

        assertThat(join(token.replace(JoinToken.parse(token).pin(), "0".repeat(64)), "b", 2))
                .isEqualTo(3);
        assertThat(error()).contains("does not have the CA that the token pins");
        assertThat(join(token.substring(0, 60), "b", 2)).isEqualTo(2);
        assertThat(error()).doesNotContain(JoinToken.parse(token).secret());
        assertThat(join(token, "A", 2)).isEqualTo(3);
        assertThat(error()).contains("a already exists");
        assertThat(run(FakeConsole.script(), "join " + token + options("b", 2) + " --port 7801"))
                .isEqualTo(2);

        assertThat(join(token, "b", 2)).as(error()).isZero();
    }

    @Test
    @LongTest
    void aKnownNameNeedsAReplacementTokenAndItsFormerAddresses() throws IOException {
        String first = init();
        JoinService service = startIssuer(Clock.systemUTC());
        assertThat(join(first, "b", 2)).as(error()).isZero();
        Files.move(root.resolve("b2"), root.resolve("lost"));

        assertThat(join(service.issue(Duration.ofHours(1), Optional.empty()).token(), "b", 2))
                .isEqualTo(3);
        assertThat(error()).contains("sfo token create --replace b");
        String replacement =
                service.issue(Duration.ofHours(1), Optional.of("b")).token();
        assertThat(join(replacement, "b", 3)).isEqualTo(3);
        assertThat(join(replacement, "c", 2)).isEqualTo(3);
        assertThat(join(replacement, "b", 2)).as(error()).isZero();

        assertThat(settings("a1").peers()).hasSize(1);
        assertThat(settings("b2").peers()).extracting(Settings.Peer::appliance).containsExactly("a");
    }

    @ParameterizedTest
    @ValueSource(strings = {"sfo.conf", "ca.key", "ca.crt", "b.key", "b.crt"})
    void existingFilesAreNeverOverwritten(String name) throws IOException {
        Path file = Files.writeString(Files.createDirectory(root.resolve("b2")).resolve(name), "mine");

        assertThat(run(FakeConsole.script(), "init" + options("b", 2))).isEqualTo(3);
        assertThat(join(new JoinToken("0".repeat(32), "0".repeat(64), network + 1, 7803).text(), "b", 2))
                .isEqualTo(3);

        assertThat(error()).contains("already has " + name);
        assertThat(root.resolve("b2").toFile().list()).containsExactly(name);
        assertThat(file).hasContent("mine");
    }

    @Test
    void noTokenIsIssuedWithoutTheAuthoritysKey() throws IOException {
        init();
        Files.delete(root.resolve("a1/ca.key"));
        JoinService service = startIssuer(Clock.systemUTC());

        assertThatThrownBy(() -> service.issue(Duration.ofHours(1), Optional.empty()))
                .hasMessageContaining("ca.key does not exist");
    }

    @Test
    void anAgentDoesNotRunSetupCommands() {
        assertThat(console.types(new FakeOperations(), "init" + options("a", 1)))
                .isEqualTo(2);
        assertThat(root).isEmptyDirectory();
    }

    @Test
    void anApplianceCanIntroduceOnlyItselfAndCannotMoveAKnownPeer() {
        init();
        Settings a = settings("a1");
        try (HelloClient client = new HelloClient(Tls.context(a.tls()))) {
            PeerRegistry registry = new PeerRegistry(a);
            Introductions introductions = new Introductions(registry, client);
            Introduction b = new Introduction("b", network + 2, 7800, 7801, network + 2, false);

            assertThat(introductions.receive("c", b).refusal()).contains("cannot introduce b");
            assertThat(settings("a1").peers()).isEmpty();
            assertThat(introductions.receive("b", b).refusal()).isEmpty();
            introductions.receive("b", new Introduction("b", network + 9, 7800, 7801, network + 9, false));

            assertThat(settings("a1").peers()).containsExactly(PeerRegistry.peer(b));
            assertThat(registry.mismatches()).singleElement().satisfies(found -> {
                assertThat(found.code()).isEqualTo("PEER-ADDRESS-DIFFERS");
                assertThat(found.text()).contains(network + 2, network + 9);
            });
            assertThat(introductions.receive("b", b).listed()).contains(b);
            assertThat(registry.mismatches()).isEmpty();
        }
    }

    @Test
    void theWireFormatIsStable() {
        String b = """
                {"appliance":"b","host":"h","port":1,"helloPort":2,"mirrorAddress":"m","witness":true}""";
        Introduction introduction = new Introduction("b", "h", 1, 2, "m", true);

        assertThat(Json.read("{\"secret\":\"s\",\"publicKey\":\"k\",\"appliance\":" + b + "}", JoinRequest.class))
                .isEqualTo(new JoinRequest("s", introduction, "k"));
        assertThat(Json.read(
                        "{\"certificate\":\"c\",\"pingTargets\":[\"p\"],\"peers\":[" + b + "]}",
                        JoinRequest.Grant.class))
                .isEqualTo(new JoinRequest.Grant("c", List.of(introduction), List.of("p")));
        assertThat(Json.text(new Introduction.Reply("no"))).isEqualTo("{\"refusal\":\"no\"}");
    }
}
