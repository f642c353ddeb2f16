package sfo.ops.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.ops.server.ServerConfig.Libraries;
import sfo.ops.server.ServerConfig.Options;
import sfo.protocol.plan.Facts;

class ServerConfigTest {
    private static final ServerConfig CONFIG = new ServerConfig(
            "# Made by simple-failover\nEXPORT {\n}\n",
            new Options(
                    Libraries.SYNCED,
                    Optional.of(20),
                    new FlushRules(List.of("/tank"), List.of("/tank/.sfo", "/tank/v m"))));

    @Test
    void keepsItsStoredForm() {
        Facts stored = Facts.of("config", CONFIG.text(), "options", """
                {"flushRules":{"exempt":["/tank"],"strict":["/tank/.sfo","/tank/v m"]},"libraries":"SYNCED","nfsLease":20}""");

        assertThat(ServerConfig.of(stored)).isEqualTo(CONFIG);
        assertThat(ServerConfig.of(CONFIG.facts())).isEqualTo(CONFIG);
    }

    @Test
    void readsACheckpointOfRelease040() {
        assertThat(ServerConfig.of(Facts.of("config", """
                # Made by simple-failover
                # NFSv4 lease: 20
                # Every change is flushed by sync-changes.so.
                EXPORT {
                }
                # Flush rule: -/tank/
                # Flush rule: +/tank/.sfo/
                # Flush rule: +/tank/v m/
                """))).isEqualTo(CONFIG);
    }

    @Test
    void readsTheLibrariesOfOtherOldCheckpoints() {
        assertThat(librariesIn("[global]\n# This server runs unmodified.\n")).isEqualTo(Libraries.UNMODIFIED);
        assertThat(librariesIn("[global]\n    comment = # This server runs unmodified.\n"))
                .isEqualTo(Libraries.UNSYNCED);
    }

    private static Libraries librariesIn(String config) {
        return ServerConfig.of(Facts.of("config", config)).options().libraries();
    }
}
