package sfo.agent.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Clock;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.agent.SmallDisk;
import sfo.protocol.model.BackupRef;
import sfo.protocol.model.Inventory;
import sfo.testing.HostTest;

/** Tests I8 on a full 256 KiB file system, which only root can mount. */
@Timeout(30)
@HostTest
class FullDiskTest {
    @TempDir
    Path dir;

    @Test
    void aFullDiskKeepsThePreviousBackupAndAcceptsASmallerOne()
            throws IOException, GeneralSecurityException, Exception {
        try (SmallDisk disk = SmallDisk.in(dir, "size=256k")) {
            TestPki pki = new TestPki(dir.resolve("keys"), "authority");
            BackupVault vault = new BackupVault(Samples.settings("a", disk.path(), pki.of("a")), Clock.systemUTC());
            Inventory fits = Samples.inventory("a", 1, Map.of());
            Inventory tooLarge = Samples.inventory("a", 1, Map.of("blob", Samples.text(1, 300_000)));
            BackupRef good =
                    vault.make(fits, true, Optional.empty()).orElseThrow().ref();

            assertThatThrownBy(() -> vault.make(tooLarge, true, Optional.empty()))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("cannot write")
                    .hasMessageContaining("No space left");
            assertThat(vault.newest("a").orElseThrow().ref()).isEqualTo(good);
            assertThat(vault.verify()).isEqualTo(new Backups.Verified(1, java.util.List.of()));
            assertThat(vault.show("a", 1)).isEqualTo(fits);
            assertThat(vault.make(fits, true, Optional.empty()).orElseThrow().sequence())
                    .isEqualTo(2);
        }
    }
}
