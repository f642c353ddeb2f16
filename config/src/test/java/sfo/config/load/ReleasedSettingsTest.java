package sfo.config.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.protocol.model.Engine;
import sfo.testing.Released;

/** Checks that each release's example settings, including the commented-out keys, still load with the same meaning. */
@ParameterizedClass
@EnumSource(Released.class)
class ReleasedSettingsTest {
    private final Released release;

    @TempDir
    Path folder;

    ReleasedSettingsTest(Released release) {
        this.release = release;
    }

    private Settings load(UnaryOperator<String> edit) throws IOException {
        for (String file : List.of("a.key", "a.crt", "ca.crt", "fence-b")) {
            Files.setPosixFilePermissions(
                    Files.createFile(folder.resolve(file)), PosixFilePermissions.fromString("rw-------"));
        }
        String example = Files.readString(release.fixture("sfo-example.conf"));
        return SettingsFile.load(Files.writeString(folder.resolve("sfo.conf"), edit.apply(example)));
    }

    @Test
    void theExampleLoadsUnchanged() throws IOException {
        assertThat(load(text -> text))
                .isEqualTo(new Settings(
                        "a",
                        Path.of("/var/lib/sfo"),
                        Path.of("/run/sfo"),
                        Path.of("/run/sfo/control.sock"),
                        new Settings.Endpoint("10.77.0.11", 7800, 7801),
                        new Settings.Tls(folder.resolve("a.key"), folder.resolve("a.crt"), folder.resolve("ca.crt")),
                        List.of(new Settings.Peer("b", "10.77.0.12", 7800, 7801, "10.78.0.12")),
                        List.of("10.77.0.254", "10.78.0.254"),
                        new Settings.Adapters(Optional.empty()),
                        "10.78.0.11",
                        new Settings.Backups(Duration.ofMinutes(5), 20, Duration.ofHours(1)),
                        false,
                        0,
                        Settings.SNAPSHOT_EVERY,
                        true,
                        new Settings.Joining(Optional.empty(), Optional.empty(), Settings.Joining.PORT),
                        Monitoring.OFF,
                        List.of(),
                        Engine.BUILTIN,
                        true));
    }

    @Test
    void theOptionalKeysLoad() throws IOException {
        Settings settings = load(
                text -> text.replaceAll("# (resync-limit =|kernel-nbd =|snapshot-every =|adapters \\{|, \\{)", "$1")
                        .replace("= 30s", "= 45s")
                        .replaceFirst("(?s)(fence \\{.*?60s })(.*10\\.78\\.0\\.12)", "$2, $1"));
        assertThat(settings.resyncLimit()).isEqualTo(100L << 20);
        assertThat(settings.kernelNbd()).isFalse();
        assertThat(settings.snapshotEvery()).hasSeconds(45);
        assertThat(settings.adapters().embedded()).contains(folder.resolve("world"));
        assertThat(settings.peers().get(1).witness()).isTrue();
        assertThat(settings.peers().get(0).fence())
                .contains(new Settings.Fence(
                        "fence_ipmilan",
                        Map.of("ip", "10.79.0.12", "username", "sfo", "lanplus", "1"),
                        Optional.of(folder.resolve("fence-b")),
                        Duration.ofSeconds(60)));
    }

    @Test
    void theWitnessKeyLoads() throws IOException {
        assertThat(load(text -> text.replace("# witness = true", "witness = true"))
                        .witness())
                .isTrue();
    }
}
