package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.config.load.Settings;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.api.Call;
import sfo.ops.volume.Backing;
import sfo.ops.volume.nbd.KernelSocket;
import sfo.ops.volume.nbd.NbdDevices;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.DaemonKeys;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

@HostTest
class BackingTest extends Sandbox {
    /** Direct I/O writes only whole blocks, so QEMU refuses it for a file that ends within a block. */
    @ParameterizedTest
    @ValueSource(longs = {20 << 20, 20_000_000})
    void exportsABackingOfAnySize(long bytes) throws Exception {
        require(StorageDaemon.TOOL);
        Call call = call();
        Volume volume = Samples.volume("tank", bytes, Volume.FileSystem.EXT4);
        Backing backing = new Backing(dir.resolve("tank"), volume);
        backing.make();
        CoreDaemon daemon =
                new CoreDaemon(EXEC, dir, event -> {}, new DaemonKeys(new Settings.Tls(dir, dir, dir), dir));
        daemon.start(CoreDaemon.arguments(backing, false), Map.of(), call);
        Path socket = dir.resolve("nbd");
        daemon.exportUnix(call);
        try (KernelSocket client = KernelSocket.unix(socket)) {
            assertThat(NbdDevices.hello(client, CoreDaemon.NODE).bytes())
                    .isEqualTo((bytes + 511) / 512 * 512); // whole sectors
        }
    }
}
