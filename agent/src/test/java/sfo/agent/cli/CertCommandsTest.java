package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.agent.join.JoinService;
import sfo.agent.join.Renewals;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.HelloServer;
import sfo.agent.membership.PeerRegistry;
import sfo.agent.operations.local.appliance.LocalCertificates;
import sfo.agent.tls.Certificates;
import sfo.agent.tls.Credentials;
import sfo.agent.tls.Keys;
import sfo.agent.tls.Resigned;
import sfo.agent.tls.TestKeys;
import sfo.agent.tls.Tls;
import sfo.config.load.Settings;
import sfo.config.load.SettingsFile;
import sfo.protocol.json.Json;

/** {@code sfo cert} with real files and hello ports. Appliance a has the CA's key, and knows b but not c. */
class CertCommandsTest {
    private static final String HOST = "127.0.0.1";
    private static final Duration DAY = Duration.ofDays(1);

    @TempDir
    static Path keys = Path.of("set by JUnit");

    @TempDir
    Path directory = Path.of("set by JUnit");

    private final List<AutoCloseable> open = new ArrayList<>();
    private final Map<String, Integer> ports = new TreeMap<>();

    @BeforeAll
    static void makeKeys() {
        Keys.make(keys, List.of("a", "b", "c"));
    }

    @BeforeEach
    void reservePorts() throws IOException {
        for (String name : List.of("a", "b", "c", "join")) {
            try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                ports.put(name, socket.getLocalPort());
            }
        }
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : open) {
            resource.close();
        }
    }

    /** A test appliance whose certificates expire in a day. */
    private final class Appliance {
        final Path home;
        final Settings settings;
        final Credentials credentials;
        final HelloServer server;
        final Optional<JoinService> join;
        final FakeOperations operations = new FakeOperations();

        Appliance(String name) throws Exception {
            boolean issuer = name.equals("a");
            String peer = issuer ? "b" : "a";
            home = Files.createDirectories(directory.resolve(name));
            Files.copy(keys.resolve(name + ".key"), home.resolve(name + ".key"), StandardCopyOption.COPY_ATTRIBUTES);
            Resigned.write(keys, name, DAY, home.resolve(name + ".crt"));
            Resigned.write(keys, "ca", DAY, home.resolve("ca.crt"));
            Files.writeString(home.resolve("peers.conf"), "");
            if (issuer) {
                Files.copy(keys.resolve("ca.key"), home.resolve("ca.key"));
            }
            settings = SettingsFile.load(Files.writeString(home.resolve("sfo.conf"), """
                    sfo {
                      appliance = %1$s
                      endpoint { host = "127.0.0.1", port = 1, hello-port = %2$d }
                      tls { key = %1$s.key, certificate = %1$s.crt, authority = ca.crt }
                      peers = [ { appliance = %3$s, host = "127.0.0.1", port = 2, hello-port = %4$d } ]
                      join { peers-file = peers.conf, port = %5$d, %6$s }
                    }
                    """.formatted(
                            name,
                            ports.get(name),
                            peer,
                            ports.get(peer),
                            ports.get("join"),
                            issuer ? "authority-key = ca.key" : "")));
            credentials = new Credentials(settings.tls(), name);
            HelloClient client = new HelloClient(credentials.context());
            server = new HelloServer(HOST, settings.endpoint().helloPort(), credentials.context(), () -> {
                throw new AssertionError("no hello is expected");
            });
            open.addAll(List.of(client, server));
            Renewals renewals = new Renewals(settings, client);
            server.serve(List.of(renewals.endpoint()));
            join = issuer
                    ? Optional.of(JoinService.start(new PeerRegistry(settings), Clock.systemUTC()))
                    : Optional.empty();
            join.ifPresent(open::add);
            operations.certificates = new LocalCertificates(settings, credentials, renewals, join);
        }

        String type(int exit, String line) {
            FakeConsole console = FakeConsole.script();
            assertThat(console.types(operations, line))
                    .as("%s%s", console.out, console.err)
                    .isEqualTo(exit);
            return (console.out.toString() + console.err).replaceAll("\\s+", " ");
        }

        void refuses(String line, String... why) throws IOException {
            Map<Path, String> files = files();
            Certificates used = credentials.certificates();
            assertThat(type(3, line)).contains(why).contains("No changes were made");
            assertThat(files()).isEqualTo(files);
            assertThat(credentials.certificates()).isEqualTo(used);
        }

        Map<Path, String> files() throws IOException {
            Map<Path, String> contents = new TreeMap<>();
            try (Stream<Path> files = Files.list(home)) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    contents.put(file, Files.readString(file));
                }
            }
            return contents;
        }

        X509Certificate presentsTo(Appliance other) throws IOException {
            try (SSLSocket socket = (SSLSocket) Tls.context(other.settings.tls())
                    .getSocketFactory()
                    .createSocket(HOST, settings.endpoint().helloPort())) {
                return (X509Certificate) socket.getSession().getPeerCertificates()[0];
            }
        }

        void assertRenewedFrom(Certificates before) throws Exception {
            Certificates now = credentials.certificates();
            assertThat(credentials.expiry())
                    .isAfter(before.own().getNotAfter().toInstant().plus(DAY));
            assertThat(credentials.authorityExpiry())
                    .isAfter(before.authority().getNotAfter().toInstant().plus(DAY));
            assertThat(now.own().getPublicKey()).isEqualTo(before.own().getPublicKey());
            assertThat(new Credentials(settings.tls(), settings.appliance()).certificates())
                    .isEqualTo(now);
            assertThat(Certificates.read(home.resolve(settings.appliance() + ".crt.old")))
                    .isEqualTo(before.own());
            assertThat(Certificates.read(home.resolve("ca.crt.old"))).isEqualTo(before.authority());
        }
    }

    @Test
    void showsBothCertificates() throws Exception {
        Appliance b = new Appliance("b");
        JsonNode shown = Json.MAPPER.readTree(b.type(0, "cert show --json"));

        assertThat(shown.at("/certificate/subject").asText()).isEqualTo("CN=b");
        assertThat(shown.at("/certificate/issuer")).isEqualTo(shown.at("/authority/subject"));
        assertThat(shown.at("/certificate/expires").asText())
                .isEqualTo(b.credentials.expiry().toString());
        assertThat(b.type(0, "cert show"))
                .contains("subject CN=b", "CA certificate", "expires " + b.credentials.authorityExpiry());
    }

    @Test
    void aPeerRenewsThroughTheIssuerAndPresentsTheNewCertificate() throws Exception {
        Appliance a = new Appliance("a");
        Appliance b = new Appliance("b");
        Certificates before = b.credentials.certificates();
        Map<Path, String> filesOfA = a.files();
        assertThat(b.presentsTo(a)).isEqualTo(before.own());

        assertThat(b.type(0, "cert renew")).contains("signed on a");

        b.assertRenewedFrom(before);
        assertThat(b.presentsTo(a)).isEqualTo(b.credentials.certificates().own());
        assertThat(a.presentsTo(b)).isEqualTo(a.credentials.certificates().own());
        assertThat(a.files()).isEqualTo(filesOfA);
    }

    @Test
    void theIssuerRenewsAloneAndRevokesTokensThatPinThePreviousAuthority() throws Exception {
        Appliance a = new Appliance("a");
        Certificates before = a.credentials.certificates();
        a.join.orElseThrow().issue(DAY, Optional.empty());

        assertThat(a.type(0, "cert renew")).contains("signed on a", "join tokens were revoked");

        a.assertRenewedFrom(before);
        assertThat(a.join.orElseThrow().revokeAll()).isZero();
    }

    @Test
    void aRefusalSaysWhyEachApplianceCouldNotSign() throws Exception {
        Appliance b = new Appliance("b");
        b.refuses("cert renew", "b: does not have the CA's key", "a: cannot connect", "sfo agent keys --renew");

        Appliance a = new Appliance("a");
        new Appliance("c").refuses("cert renew", "a: does not know c as a peer");

        Files.delete(a.home.resolve("ca.key"));
        b.refuses("cert renew", "ca.key does not exist");

        a.server.serve(List.of());
        b.refuses("cert renew", "a: runs an older release");
    }

    @Test
    void unusableCertificatesAreRefused() throws Exception {
        Appliance b = new Appliance("b");
        Path file = directory.resolve("new.crt");
        String install = "cert renew --from " + file;

        b.refuses(install, "does not exist");
        Files.writeString(file, "no certificate");
        b.refuses(install, "expected a certificate");
        b.refuses("cert renew --from " + keys.resolve("a.crt"), "is for \"a\", expected \"b\"");
        b.refuses("cert renew --from " + TestKeys.of("b").certificate(), "does not match this appliance's private key");
        Resigned.write(keys, "b", DAY.negated(), file);
        b.refuses(install, "the certificate expired on");
        Resigned.write(
                keys,
                "b",
                DAY,
                file,
                Extension.create(
                        Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth)));
        b.refuses(install, "not valid for TLS clients and servers");
        Resigned.write(
                keys,
                "b",
                DAY,
                file,
                Extension.create(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature)));
        b.refuses(install, "lacks keyEncipherment");
        Resigned.write(
                keys, "b", DAY, file, Extension.create(Extension.basicConstraints, true, new BasicConstraints(0)));
        b.refuses(install, "expected CA:FALSE");

        String withAuthority = "cert renew --from " + keys.resolve("b.crt") + " --authority ";
        b.refuses(withAuthority + TestKeys.of("b").authority(), "belongs to another CA");
        Resigned.write(keys, "ca", DAY.negated(), file);
        b.refuses(withAuthority + file, "the CA certificate expired on");
        assertThat(b.type(2, "cert renew --authority " + file)).contains("requires --from");
    }

    @Test
    void aFailedWriteRestoresTheAuthority() throws Exception {
        Appliance b = new Appliance("b");
        Certificates before = b.credentials.certificates();
        Files.createDirectory(b.home.resolve("b.crt.new"));

        assertThat(b.type(3, "cert renew --from " + keys.resolve("b.crt") + " --authority " + keys.resolve("ca.crt")))
                .contains("cannot write");

        assertThat(b.credentials.certificates()).isEqualTo(before);
        assertThat(new Credentials(b.settings.tls(), "b").certificates()).isEqualTo(before);
    }

    @Test
    void expiredCertificatesAreRenewedAwayFromTheAppliance() throws Exception {
        Appliance b = new Appliance("b");
        Certificates before = b.credentials.certificates();
        Path vault = Files.createDirectory(directory.resolve("vault"));
        Files.copy(keys.resolve("ca.key"), vault.resolve("ca.key"));
        Resigned.write(keys, "ca", DAY.negated(), vault.resolve("ca.crt"));
        assertThatThrownBy(() -> Keys.renew(vault, List.of("b")))
                .hasMessageContaining("copy it there from appliance b");
        Files.copy(TestKeys.of("b").certificate(), vault.resolve("b.crt"));
        assertThatThrownBy(() -> Keys.renew(vault, List.of("b"))).hasMessageContaining("not signed by this CA");
        assertThat(vault.resolve("ca.crt.old")).doesNotExist();
        Resigned.write(keys, "b", DAY.negated(), vault.resolve("b.crt"));
        Settings.Tls files = new Settings.Tls(b.settings.tls().key(), vault.resolve("b.crt"), vault.resolve("ca.crt"));
        assertThatThrownBy(() -> Tls.check(files, "b")).hasMessageContaining("sfo agent keys --renew --out DIR b");

        Keys.renew(vault, List.of("b"));

        Tls.check(files, "b");
        b.type(0, "cert renew --from " + files.certificate() + " --authority " + files.authority());
        b.assertRenewedFrom(before);
    }
}
