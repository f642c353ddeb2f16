package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Sandbox.call;
import static sfo.ops.Sandbox.require;
import static sfo.ops.Sandbox.until;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.config.load.Settings;
import sfo.ops.Samples;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.nbd.GenericNetlink;
import sfo.ops.volume.nbd.KernelSocket;
import sfo.ops.volume.nbd.NbdDevices;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.qemu.daemon.DaemonKeys;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** Simulates the NBD devices of kernel 6.1. {@code MirrorFrontEndsIT} uses real ones. */
@Timeout(60)
class NbdDevicesTest {
    private static final Path OURS = Path.of("/run/sfo/mirror/mirror/g1.tank/nbd");
    private static final int KNOWS_FLUSHES = 1 << 2;
    private static final int KNOWS_DURABLE_WRITES = 1 << 3;

    @TempDir
    Path folder;

    private NbdDevices devices;

    @BeforeEach
    void kernel() throws IOException {
        for (String device : List.of("loop0", "nbd0", "nbd1", "nbd12", "vda")) {
            Files.createDirectories(folder.resolve("block").resolve(device));
        }
        Files.writeString(folder.resolve("block/nbd1/backend"), "sfo:/run/sfo/mirror/mirror/g1.tank2/nbd\n");
        Files.writeString(folder.resolve("block/nbd12/backend"), "sfo:" + OURS + "\n");
        devices = new NbdDevices(folder.resolve("block"), folder.resolve("unix"));
    }

    private void sockets(String... states) throws IOException {
        StringBuilder text = new StringBuilder("Num       RefCount Protocol Flags    Type St Inode Path\n");
        for (String state : states) {
            text.append("00000000a0a5c639: 00000002 00000000 00010000 0001 ")
                    .append(state)
                    .append('\n');
        }
        Files.writeString(folder.resolve("unix"), text);
    }

    @Test
    void aDeviceIsKnownByTheSocketBehindIt() {
        assertThat(devices.of(OURS)).contains(Path.of("/dev/nbd12"));
        assertThat(devices.of(Path.of("/run/sfo/mirror/mirror/g1.other/nbd"))).isEmpty();
        assertThat(new NbdDevices(folder.resolve("none"), folder).of(OURS)).isEmpty();
    }

    @Test
    void aDeviceWhoseServerIsGoneOrWasStartedAnewIsNotConnected() throws Exception {
        sockets("01 19821 " + OURS, "03 19822 " + OURS, "03 19823");
        assertThat(devices.isConnected(OURS)).isTrue();
        assertThat(devices.isConnected(Path.of("/run/sfo/mirror/mirror/g1.other/nbd")))
                .isFalse();
        sockets("01 19821 " + OURS, "03 19822 " + OURS + "2", "03 19823");
        assertThat(devices.isConnected(OURS)).isFalse();
    }

    /** A foreign device has another backend identifier, or none if nbd-client created it. */
    @Test
    void ignoresForeignDevices() throws Exception {
        sockets();
        assertThat(devices.isDead("/dev/nbd12")).isTrue();
        for (String backend : List.of("\n", OURS + "\n", "pool/image\n")) {
            Files.writeString(folder.resolve("block/nbd12/backend"), backend);
            assertThat(devices.of(OURS)).isEmpty();
            assertThat(devices.isDead("/dev/nbd12")).isFalse();
        }
        assertThat(devices.isDead("/dev/nbd0")).isFalse();
        assertThat(devices.isDead("/dev/vda")).isFalse();
    }

    @Test
    void toleratesASocketNameThatIsNotUtf8() throws Exception {
        sockets("03 19822 " + OURS);
        byte[] strange = "0: 00000002 00000000 00010000 0001 03 1 @rv\u00ff\n".getBytes(StandardCharsets.ISO_8859_1);
        Files.write(folder.resolve("unix"), strange, StandardOpenOption.APPEND);
        assertThat(devices.isConnected(OURS)).isTrue();
    }

    @Test
    @HostTest
    void resolvesOnlyExistingNetlinkFamilies() throws Exception {
        assertThat(GenericNetlink.family("nlctrl")).hasValue(16);
        assertThat(GenericNetlink.family("no-such")).isEmpty();
        assertThatThrownBy(() -> GenericNetlink.command(16, 99, new GenericNetlink.Attributes(), 1))
                .isInstanceOf(GenericNetlink.Refused.class);
    }

    @Test
    void padsNetlinkAttributesToFourBytes() {
        byte[] told = new GenericNetlink.Attributes()
                .text(10, "ab")
                .nested(7, new GenericNetlink.Attributes().number(1, 5))
                .bytes();
        ByteBuffer expected = ByteBuffer.allocate(20).order(ByteOrder.nativeOrder());
        expected.putShort((short) 7).putShort((short) 10).put(new byte[] {'a', 'b', 0, 0});
        expected.putShort((short) 12).putShort((short) 7);
        expected.putShort((short) 8).putShort((short) 1).putInt(5);
        assertThat(told).isEqualTo(expected.array());
    }

    /** Without these export flags, an fsync could succeed before the data is on disk. */
    @Test
    @HostTest
    void aCoreDaemonOffersFlushesAndDurableWrites() throws Exception {
        require(StorageDaemon.TOOL);
        Call call = call();
        Path backing = Files.write(folder.resolve("backing"), new byte[16 << 20]);
        Path socket = folder.resolve("nbd");
        CoreDaemon daemon = new CoreDaemon(
                new Exec(), folder, event -> {}, new DaemonKeys(new Settings.Tls(folder, folder, folder), folder));
        try {
            Volume volume = Samples.volume("tank", 16 << 20, Volume.FileSystem.EXT4);
            daemon.start(CoreDaemon.arguments(new Backing(backing, volume), false), Map.of(), call);
            daemon.exportUnix(call);
            try (KernelSocket client = KernelSocket.unix(socket)) {
                NbdDevices.Export export = NbdDevices.hello(client, CoreDaemon.NODE);
                assertThat(export.bytes()).isEqualTo(16 << 20);
                assertThat(export.flags() & KNOWS_FLUSHES).isNotZero();
                assertThat(export.flags() & KNOWS_DURABLE_WRITES).isNotZero();
            }
            try (KernelSocket client = KernelSocket.unix(socket)) {
                assertThatThrownBy(() -> NbdDevices.hello(client, "another")).hasMessageContaining("closed after 0");
            }
        } finally {
            daemon.end(call);
        }
        // A process's sockets close shortly after it exits.
        until(() -> !Files.readString(Path.of("/proc/net/unix"), StandardCharsets.ISO_8859_1)
                .contains(socket.toString()));
        assertThatThrownBy(() -> KernelSocket.unix(socket).close()).hasMessageContaining("cannot connect to " + socket);
    }
}
