package sfo.ops.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.volume.drbd.DrbdMirror;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.qemu.MirrorPair;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.HostTest;

/** A conversion up to its commit, which needs no DRBD module. */
@HostTest
class EngineConversionTest extends Sandbox {
    @Test
    void refusesAnotherDiskAtTheBackingsPath() throws Exception {
        String own = loopDevice("own", 80 << 20);
        String foreign = loopDevice("foreign", 80 << 20);
        run("mkfs.ext4", "-q", foreign);
        Path path = Files.createSymbolicLink(Path.of("/dev", id + "-disk"), Path.of(own));
        atEnd(() -> Files.delete(path));
        Map<String, String> devices = Map.of("a", path.toString());
        Volume builtIn = Samples.volume("v1", 64 << 20, Volume.FileSystem.EXT4, devices);
        Volume converted = Samples.volume("v1", 64 << 20, Volume.FileSystem.EXT4, Map.of("a", "drbd:sfo-g1.v1"))
                .withManagedDrbd(Optional.of(new ManagedDrbd("1", 100, devices, false)));

        MirrorPair.Appliance a = new MirrorPair(this).a;
        a.format(builtIn, claim(1, "a"));
        a.mirror
                .primary()
                .revert(new PrimaryVolume(GROUP, builtIn, "a", claim(1, "a")), Facts.of("served", "yes"), call());
        a.kill(builtIn);
        DrbdFiles files = new DrbdFiles(
                "a",
                () -> Map.of("a", "127.0.0.1", "b", "127.0.0.2"),
                0,
                false,
                dir.resolve("drbd"),
                dir.resolve("etc"),
                dir.resolve("run"),
                dir.resolve("driver"));
        DrbdMirror drbd = new DrbdMirror(files, "a", EXEC);
        drbd.close(); // Stop the watcher, which would query the kernel.
        drbd.drbdProvider().secret(GROUP, converted);
        EngineConversion conversion = new EngineConversion("a", a.mirror, drbd);

        run("ln", "-sf", foreign, path);
        assertThat(a.mirror.state(GROUP, builtIn, call()).sync()).isEqualTo(Sync.SOLO);
        assertThatThrownBy(() -> conversion.beforePromotion(GROUP, converted, call()))
                .hasMessageContaining(path.toString());
        assertThatThrownBy(() -> conversion.beforeReplication(GROUP, converted, call()))
                .hasMessageContaining(path.toString());
        assertThat(drbd.isRecorded(GROUP, "v1")).isFalse();

        run("ln", "-sf", own, path);
        conversion.beforePromotion(GROUP, converted, call());
        assertThat(drbd.isRecorded(GROUP, "v1")).isTrue();
    }
}
