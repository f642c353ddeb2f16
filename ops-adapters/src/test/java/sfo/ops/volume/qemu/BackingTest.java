package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.nbd.KernelSocket;
import sfo.ops.volume.nbd.NbdDevices;
import sfo.ops.volume.qemu.daemon.DaemonKeys;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

@Timeout(60)
@HostTest
class BackingTest {
    @TempDir
    Path folder;

    /** Past a host's cache only whole blocks are written; QEMU refuses to export a file that ends within one so. */
    @ParameterizedTest
    @ValueSource(longs = {20 << 20, 20_000_000})
    void aDaemonExportsOneOfAnySize(long bytes) throws Exception {
        assumeTrue(Exec.find(StorageDaemon.TOOL).isPresent(), "skipped: no " + StorageDaemon.TOOL);
        Call call = Call.within(Duration.ofSeconds(30));
        Volume volume = new Volume(
                "tank", bytes, Volume.FileSystem.EXT4, Volume.Mode.SYNCHRONOUS, Volume.LinkLoss.SOLO, 7900, Map.of());
        Backing backing = new Backing(folder.resolve("tank"), volume);
        backing.make();
        StorageDaemon daemon = new StorageDaemon(new Exec(), folder, "core", event -> {});
        try {
            daemon.start(CoreDaemon.arguments(backing, false), call);
            Path socket = folder.resolve("nbd");
            new CoreDaemon(daemon, new DaemonKeys(new Settings.Tls(folder, folder, folder), folder))
                    .exportUnix(socket, call);
            try (KernelSocket client = KernelSocket.unix(socket)) {
                assertThat(NbdDevices.hello(client, CoreDaemon.NODE).bytes())
                        .isEqualTo((bytes + 511) / 512 * 512); // whole sectors
            }
        } finally {
            daemon.end(call);
        }
    }
}
