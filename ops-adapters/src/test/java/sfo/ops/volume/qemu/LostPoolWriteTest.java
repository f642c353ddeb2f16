package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.call;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.ops.ThisRun;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;
import sfo.ops.volume.Appender;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.PoolImport;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.model.Volume.LinkLoss;
import sfo.protocol.model.Volume.Mode;
import sfo.protocol.plan.Resource.ImportedPool;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** I4 for a pool when both lose power: the replica lies on a disk that forgets what was not flushed. */
@Timeout(value = 120, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ResourceLock("mounts")
@LongTest
@HostTest
class LostPoolWriteTest {
    private static final Claim FIRST = claim(1, "a");

    private final Exec exec = new Exec();
    private ForgetfulDisk disk;
    private MirrorRig rig;
    private Path folder;

    @BeforeEach
    void start() throws Exception {
        Map<String, String> needs = new TreeMap<>(ZfsDaemon.NEEDS);
        needs.putAll(Map.of("nbdkit", "nbdkit", "nbdfuse", "libnbd-bin"));
        for (Lack lack : Tools.lacks(needs, true)) {
            assumeTrue(false, "skipped: this host lacks " + lack.what() + " (" + lack.mend() + ")");
        }
        folder = ThisRun.folder(MirrorRig.RUN);
        disk = new ForgetfulDisk(exec, folder, MirrorRig.BYTES);
        rig = new MirrorRig(Map.of("b", disk.device));
    }

    @AfterEach
    void end() throws Exception {
        if (rig != null) {
            rig.end();
        }
        disk.cutPower();
        exec.need(call(), "rm", "-rf", folder.toString());
    }

    /** The acknowledged records that are not on the replica after first the primary, then the replica lost power. */
    private List<Integer> lost(Mode mode) throws Exception {
        Volume volume = rig.a.volume(FileSystem.ZFS, mode, LinkLoss.SOLO);
        PoolImport pools = rig.a.withZfs();
        PoolImport onPlatter = rig.b.withZfs(disk.platter);
        for (MirrorRig.Appliance each : List.of(rig.a, rig.b)) {
            each.mirror.create(GROUP, volume, call());
        }
        rig.a.promote(volume, FIRST);
        rig.a.mirror.format(GROUP, volume, call());
        Path point = rig.folder.resolve("a/mounts/v1");
        pools.apply(new ImportedPool(GROUP, volume, point.toString(), FIRST), call());
        rig.mirror(rig.a, rig.b, volume, FIRST);

        Appender appender = new Appender(point.resolve("data/records"));
        rig.atEnd(appender::finish);
        Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> appender.acknowledged() > 100);
        rig.a.killZfs();
        rig.a.kill(volume);
        int acknowledged = appender.finish();
        rig.b.kill(volume);
        disk.cutPower();

        Path found = rig.folder.resolve("b/mounts/v1");
        onPlatter.apply(new ImportedPool(GROUP, volume, found.toString(), claim(2, "b")), call());
        return Appender.missing(found.resolve("data/records"), acknowledged);
    }

    @Test
    void whatASynchronousMirrorAcknowledgedIsOnThePlatter() throws Exception {
        assertThat(lost(Mode.SYNCHRONOUS)).isEmpty();
    }

    /** Negative control: without it, the test above would prove nothing. */
    @Test
    void anAsynchronousMirrorLosesSome() throws Exception {
        assertThat(lost(Mode.ASYNCHRONOUS)).isNotEmpty();
    }
}
