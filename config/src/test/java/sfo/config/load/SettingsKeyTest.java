package sfo.config.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares the catalogue with the keys and defaults that the loader really uses. */
class SettingsKeyTest {
    /** Only the required keys. {@code peers} is an object here, and is wrapped in a list when the file is written. */
    private static final Config MINIMAL = ConfigFactory.parseString("""
            appliance = a
            endpoint { host = 10.77.0.11, port = 7800, hello-port = 7801 }
            tls { key = a.key, certificate = a.crt, authority = ca.crt }
            peers { appliance = b, host = 10.77.0.12, port = 7800, hello-port = 7801, fence.agent = fence_dummy }
            """);

    private static final String VALID_KEYS = "valid keys are ";

    @TempDir
    Path directory = Path.of("set by JUnit");

    @Test
    void theCatalogueListsExactlyTheKeysThatTheLoaderReads() {
        Set<String> sections = new TreeSet<>(Set.of(""));
        for (SettingsKey key : SettingsKey.values()) {
            sections.add(key.key().substring(0, key.key().lastIndexOf('.') + 1));
        }
        Set<String> read = new TreeSet<>();
        for (String section : sections) {
            String expected = onlyProblem(with(section + "unknown", "1")).expected();
            String valid = expected.substring(expected.indexOf(VALID_KEYS) + VALID_KEYS.length());
            Stream.of(valid.split(", ", -1))
                    .map(name -> section + name)
                    .filter(key -> !sections.contains(key + "."))
                    .forEach(read::add);
        }
        assertThat(Stream.of(SettingsKey.values()).map(SettingsKey::key)).containsExactlyInAnyOrderElementsOf(read);
    }

    @ParameterizedTest
    @EnumSource
    void theDocumentedDefaultIsTheRealOne(SettingsKey key) throws IOException {
        String documented = key.defaultValue();
        assertThat(key.description()).isNotBlank();
        assertThat(MINIMAL.hasPath(key.key())).isEqualTo(documented.startsWith("Required"));
        if (documented.startsWith("Required")) {
            assertThat(errors(MINIMAL.withoutPath(key.key())).problems())
                    .extracting(problem -> problem.key().replace("[0]", ""))
                    .contains("sfo." + key.key());
        } else if (documented.matches("`[^`]+`")) {
            assertThat(load(with(key.key(), documented.replace("`", "")))).isEqualTo(load(MINIMAL));
        } else {
            assertThat(describedDefault(key, load(MINIMAL))).isEqualTo(documented);
        }
    }

    /**
     * For a default that the catalogue describes in words, returns the expected phrase, or "" if the loaded value
     * contradicts that phrase.
     */
    private String describedDefault(SettingsKey key, Settings loaded) throws IOException {
        Settings.Peer peer = loaded.peers().get(0);
        Settings.Fence fence = peer.fence().orElseThrow();
        return switch (key) {
            case SOCKET -> "`" + loaded.run().relativize(loaded.socket()) + "` in `run`";
            case ALLOWED_UNITS -> loaded.allowedUnits().isEmpty() ? "Empty" : "";
            case WITNESSES -> loaded.witnesses().isEmpty() ? "Empty" : "";
            case ADAPTERS_EMBEDDED -> loaded.adapters().embedded().isEmpty() ? "Unset" : "";
            case JOIN_PEERS_FILE -> loaded.joining().peersFile().isEmpty() ? "Unset" : "";
            case JOIN_AUTHORITY_KEY -> loaded.joining().authorityKey().isEmpty() ? "Unset" : "";
            case PEERS_MIRROR_ADDRESS -> peer.mirrorAddress().equals(peer.host()) ? "The peer's `host`" : "";
            case PEERS_FENCE_OPTIONS -> fence.options().isEmpty() ? "Empty" : "";
            case PEERS_FENCE_SECRETS -> fence.secrets().isEmpty() ? "Unset" : "";
            case MIRROR_ADDRESS ->
                loaded.mirrorAddress().equals(loaded.endpoint().host()) ? "Same as `endpoint.host`" : "";
            case RESYNC_LIMIT -> loaded.resyncLimit() == 0 ? "Unlimited" : "";
            case HTTP_LISTEN,
                    HTTP_TOKEN_FILE,
                    HTTP_CERTIFICATE,
                    HTTP_KEY,
                    ALERTS_MAIL_USER,
                    ALERTS_MAIL_PASSWORD_FILE -> loaded.monitoring().equals(Monitoring.OFF) ? "Unset" : "";
            case HTTP_NAMES, ALERTS_WEBHOOKS, ALERTS_COMMAND, ALERTS_MAIL_TO ->
                loaded.monitoring().equals(Monitoring.OFF) ? "Empty" : "";
            case ALERTS_MAIL_FROM -> {
                Config mail =
                        MINIMAL.withValue("alerts.mail.to", ConfigValueFactory.fromIterable(List.of("x@y", "z@y")));
                yield load(mail).monitoring().mail().orElseThrow().from().equals("x@y") ? "The first recipient" : "";
            }
            default -> throw new AssertionError("add a check for the default of " + key.key());
        };
    }

    private static Config with(String key, String value) {
        return MINIMAL.withValue(key, ConfigValueFactory.fromAnyRef(value));
    }

    private SettingsErrors.Problem onlyProblem(Config config) {
        List<SettingsErrors.Problem> problems = errors(config).problems();
        assertThat(problems).hasSize(1);
        return problems.get(0);
    }

    private SettingsErrors errors(Config config) {
        return Objects.requireNonNull(catchThrowableOfType(SettingsErrors.class, () -> load(config)));
    }

    private Settings load(Config config) throws IOException {
        String text = config.withValue("peers", ConfigValueFactory.fromIterable(List.of(config.getValue("peers"))))
                .atKey("sfo")
                .root()
                .render(ConfigRenderOptions.concise());
        return SettingsFile.load(Files.writeString(directory.resolve("sfo.conf"), text));
    }

    @Test
    void httpBeyondLoopbackNeedsTlsAndAToken() throws IOException {
        assertThat(load(with("http.listen", "[::1]:7802")).monitoring().http()).isPresent();
        assertThat(onlyProblem(with("http.listen", "0.0.0.0:7802")).expected()).contains("token-file");
        assertThat(onlyProblem(with("http.listen", "127.0.0.1:78020")).value()).isEqualTo("127.0.0.1:78020");
        assertThat(onlyProblem(with("http.listen", "7802")).expected()).contains("127.0.0.1:7802");
    }

    @Test
    void aWebhookMayNameItsFormat() {
        assertThat(WebhookAddress.parse("ntfy+https://push.test/storage"))
                .contains(new WebhookAddress(WebhookAddress.Format.NTFY, URI.create("https://push.test/storage")));
        assertThat(WebhookAddress.parse("ntfy+https://push.test/")).isEmpty();
        assertThat(WebhookAddress.parse("irc+https://chat.test/hook")).isEmpty();
    }

    @Test
    void anInvalidWebhookIsReportedWithoutItsSecret() {
        assertThat(errors(with("alerts.webhooks", "https://chat.test/SECRET")))
                .hasMessageContaining("a list")
                .hasMessageNotContaining("SECRET");
        assertThat(errors(MINIMAL.withValue(
                        "alerts.webhooks", ConfigValueFactory.fromIterable(List.of("chat.test/SECRET")))))
                .hasMessageNotContaining("SECRET");
    }
}
