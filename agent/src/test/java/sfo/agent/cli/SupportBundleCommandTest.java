package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.agent.support.Bundles;
import sfo.config.load.SettingsFile;
import sfo.protocol.json.Json;

/** Tests {@code sfo support-bundle}. Every secret in the test data contains the word "planted". */
@Timeout(60)
class SupportBundleCommandTest {
    private static final String SETTINGS = """
            # the old password was planted-comment
            sfo {
              appliance = b, data = "DIR/data", run = "DIR/run"
              endpoint { host = "127.0.0.1", port = 7800, hello-port = 7801 }
              tls { key = "DIR/b.key", certificate = "DIR/b.crt", authority = "DIR/ca.crt" }
              peers = [ {
                appliance = a, host = "127.0.0.2", port = 7800, hello-port = 7801
                fence { agent = fence_apc, options { plug = "17", community = planted-snmp }, secrets = "DIR/fence" }
              } ]
              http { listen = "127.0.0.1:7802", token-file = "DIR/http-token" }
              alerts {
                webhooks = [ "https://planted-host.test/hooks/planted-path?key=planted-query" ]
                command = [ /usr/local/bin/notify, "--key=planted-option", planted-argument ]
                mail { security = tls, to = [ "ops@example.com" ], user = ops, password-file = "DIR/smtp" }
              }
            }
            """;

    private static final String LEAKY_LOG = """
            an ordinary line
            fence said planted-fence and planted-snmp
            login with planted-http, then with planted-smtp
            POST https://planted-host.test/hooks/planted-path?key=planted-query failed
            404 for /hooks/planted-path
            notify planted-option planted-argument
            tgtd: user=vm,password=planted-chap
            sfo join sfo1-0123456789abcdef0123456789abcdef-planted@127.0.0.1:7803
            -----BEGIN PRIVATE KEY-----
            plantedKey
            -----END PRIVATE KEY-----
            the last line
            """;

    @TempDir
    Path directory;

    private final FakeOperations agent = new FakeOperations();
    private final FakeConsole console = FakeConsole.script();

    private Path config() {
        return directory.resolve("sfo.conf");
    }

    private Path zip() {
        return directory.resolve("bundle.zip");
    }

    private void write(String name, String text) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    @BeforeEach
    void plantSecrets() throws IOException {
        write("sfo.conf", SETTINGS.replace("DIR", directory.toString()));
        write("fence", "passwd=planted-fence\n");
        write("http-token", "planted-http\n");
        write("smtp", "planted-smtp\n");
        for (String name : List.of(
                "b.key",
                "data/join-tokens.json",
                "run/servers/g1/smb/passdb.tdb",
                "run/servers/g1/smb/private/output.log",
                "run/servers/g1/iscsi/accounts.log",
                "run/mirror/mirror/g1.tank/server-key.pem")) {
            write(name, "planted-file");
        }
        write("run/servers/g1/smb/smbd.log", LEAKY_LOG);
        write("run/mirror/mirror/g1.tank/core.log", LEAKY_LOG);
        Files.createSymbolicLink(directory.resolve("run/servers/g1/smb/output.log"), directory.resolve("b.key"));
        agent.settings = SettingsFile.load(config());
    }

    private int collect() {
        return console.words(agent, "support-bundle", "--output", zip().toString(), "--config", config().toString());
    }

    private Map<String, String> bundleWithoutSecrets() throws IOException {
        Map<String, String> bundle = Bundles.read(zip());
        assertThat(bundle)
                .allSatisfy((name, text) -> assertThat(text).as(name).doesNotContain("planted", "0123456789abcdef0"));
        assertThat(console.out.toString() + console.err).doesNotContain("planted");
        return bundle;
    }

    @Test
    void theBundleIsPrivateAndHasStateAndLogsButNoSecret() throws IOException {
        assertThat(collect()).as(console.err.toString()).isZero();

        assertThat(Files.getPosixFilePermissions(zip())).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        Map<String, String> bundle = bundleWithoutSecrets();
        assertThat(bundle)
                .containsKeys(
                        "versions.txt",
                        "status.json",
                        "status.txt",
                        "members.json",
                        "checks/g1.json",
                        "history.json",
                        "volumes.json",
                        "plugins.json",
                        "alerts.json",
                        "logs/mirrors/g1.tank/core.log",
                        "not-collected.txt");
        assertThat(bundle.get("logs/servers/g1/smb/smbd.log")).contains("an ordinary line", "the last line");
        assertThat(bundle.get("settings.json")).contains("fence_apc", "\"17\"", "/usr/local/bin/notify", ":7802");
    }

    @Test
    void withoutAnAgentItHasSettingsAndLogs() throws IOException {
        console.local = true;
        assertThat(collect()).as(console.err.toString()).isZero();

        Map<String, String> bundle = bundleWithoutSecrets();
        assertThat(bundle)
                .containsKeys("settings.json", "logs/servers/g1/smb/smbd.log")
                .doesNotContainKey("status.json");
        assertThat(bundle.get("not-collected.txt")).contains("no agent answered");
        assertThat(console.out.toString()).contains("Not collected: status");
    }

    @Test
    void invalidSettingsAreLocatedButNotQuoted() throws IOException {
        write("sfo.conf", Files.readString(config()).replace("appliance = b", "appliance = \"planted name\""));
        console.local = true;
        assertThat(collect()).isZero();

        assertThat(bundleWithoutSecrets().get("not-collected.txt")).contains("sfo.appliance at " + config() + ":3");
    }

    @Test
    void anExistingFileIsNeverReplaced() throws IOException {
        Files.writeString(zip(), "mine");

        assertThat(collect()).isEqualTo(2);
        assertThat(console.err.toString()).contains("a file that does not exist yet");
        assertThat(zip()).hasContent("mine");
    }

    @Test
    void jsonOutputNamesTheFileOnOneLine() throws IOException {
        assertThat(console.words(agent, "support-bundle", "-o", zip().toString(), "--json"))
                .isZero();

        assertThat(console.out.toString().lines()).hasSize(1);
        assertThat(Json.MAPPER.readTree(console.out.toString()).at("/body/file").asText())
                .isEqualTo(zip().toString());
    }
}
