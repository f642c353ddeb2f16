package sfo.config.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeersFileTest {
    private static final Settings.Peer B = new Settings.Peer("b", "10.77.0.12", 7800, 7801, "10.78.0.12");
    private static final Settings.Peer C =
            new Settings.Peer("007", "fd00::13", 7800, 7801, "fd00::13", true, Optional.empty());

    @TempDir
    Path directory = Path.of("set by JUnit");

    private Settings load(String more, String joined) throws IOException {
        Files.writeString(directory.resolve("peers.conf"), PeersFile.HEADER + joined);
        return SettingsFile.load(Files.writeString(directory.resolve("sfo.conf"), """
                sfo {
                  appliance = a
                  endpoint { host = 10.77.0.11, port = 7800, hello-port = 7801 }
                  tls { key = a.key, certificate = a.crt, authority = ca.crt }
                  join.peers-file = peers.conf
                """ + more + "\n}"));
    }

    @Test
    void theFirstApplianceHasNoPeers() throws IOException {
        assertThat(load("", "").peers()).isEmpty();
    }

    @Test
    void recordedPeersAreRead() throws IOException {
        assertThat(load("", PeersFile.line(B) + PeersFile.line(C)).peers()).containsExactly(B, C);
    }

    @Test
    void anEntryInTheSettingsReplacesTheRecordedOne() throws IOException {
        Settings settings = load(
                "peers += { appliance = b, host = 10.77.0.12, port = 7800, hello-port = 7801, fence.agent = fence_x }",
                PeersFile.line(B) + PeersFile.line(C));

        assertThat(settings.peers()).extracting(Settings.Peer::appliance).containsExactly("b", "007");
        assertThat(settings.peers().get(0).fence()).isPresent();
    }

    @Test
    void aDamagedOrMissingFileIsAnError() {
        assertThatThrownBy(() -> load("", "peers += {")).hasMessageContainingAll("peers.conf", "HOCON");
        assertThatThrownBy(() -> load("", PeersFile.line(B).replace("7800", "0")))
                .hasMessageContainingAll("peers.conf:2", "a TCP port");
        assertThatThrownBy(() -> load("join.peers-file = gone.conf", "")).hasMessageContaining("gone.conf");
    }

    @ParameterizedTest
    @CsvSource({
        "A, 10.77.0.13, 7800, a already exists",
        "B, 10.77.0.13, 7800, b already exists",
        "c, 10.77.0.12, 7900, that b does not use",
        "c, 0.0.0.0, 7800, wildcard",
        "c, 10.77.0.13, 7801, two different TCP ports",
        "c\"}, 10.77.0.13, 7800, host name"
    })
    void aPeerThatWouldBreakTheSettingsIsRejected(String name, String host, int port, String why) throws IOException {
        Settings settings = load("", PeersFile.line(B));

        assertThatThrownBy(() -> PeersFile.check(settings, new Settings.Peer(name, host, port, 7801, host)))
                .hasMessageContaining(why);
    }
}
