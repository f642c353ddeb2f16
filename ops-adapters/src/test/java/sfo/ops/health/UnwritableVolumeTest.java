package sfo.ops.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static sfo.ops.volume.qemu.MirrorRig.call;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** The probes of one volume on real file systems. The scripts run in its root. */
@HostTest
@ResourceLock("mounts")
class UnwritableVolumeTest {
    private final Exec exec = new Exec();

    @TempDir
    Path folder;

    private Path point() {
        return folder.resolve("mnt");
    }

    private VolumeWatch serve(String mkfs) throws Exception {
        Files.createDirectory(point());
        sh("truncate -s " + (mkfs.equals("xfs") ? "300M" : "128M") + " ../disk; mkfs." + mkfs
                + " -q ../disk; mount ../disk $PWD");
        sh("mkdir .sfo data");
        Volume volume = new Volume(
                "tank",
                128 << 20,
                Volume.FileSystem.EXT4,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                7900,
                Map.of());
        Share share = new Share("s", Share.Protocol.SMB, "tank", "", false, true, List.of(), 1, Map.of());
        VolumeWatch watch = new VolumeWatch(exec, volume, point(), List.of(share), (symptom, call) -> Optional.empty());
        assertThat(probe(watch)).isEmpty();
        return watch;
    }

    @AfterEach
    void unmount() throws Exception {
        Mounts.unmount(exec, point().resolve("data"), call());
        Mounts.unmount(exec, point(), call());
    }

    private void sh(String script) throws HostException {
        exec.need(call(), "sh", "-ec", "cd $0; " + script, point().toString());
    }

    private static List<Fault> probe(VolumeWatch watch) throws HostException {
        watch.probe().start(Duration.ZERO, true);
        watch.probe().await(Duration.ofSeconds(30));
        return watch.faults(call());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ext4 -N 64 | ! touch $(seq -f data/%g 500) | inodes | rm data/*
            ext4 | ! cat /dev/zero >data/f | space | rm data/f
            xfs | for s in 16M 1M 64K 4K; do while fallocate -l $s $(mktemp -p data); do :; done; done | space | rm data/*
            btrfs | for s in 16M 1M 64K 4K; do while fallocate -l $s $(mktemp -p data); do :; done; done | space | rm data/*
            btrfs | btrfs quota enable .; btrfs quota rescan -w .; btrfs qgroup limit 4K . | quota | btrfs quota disable .
            ext4 | chattr +i data | immutable | chattr -i data
            ext4 | mount -o bind,ro data data | read-only | umount data
            ext4 | rmdir data | No such file | mkdir data
            ext4 | mount -t tmpfs other data | mounted over | umount data
            ext4 | mount -t tmpfs other $0 | mounted over | test ! -e .sfo; cd /; umount $0
            """)
    void namesTheCauseUntilItIsRemoved(String mkfs, String cause, String keyword, String cure) throws Exception {
        VolumeWatch watch = serve(mkfs);
        sh(cause);
        assertThat(probe(watch)).singleElement().satisfies(fault -> {
            assertThat(fault.kind()).isEqualTo(Fault.Kind.UNWRITABLE);
            assertThat(fault.text()).contains(keyword);
        });
        sh(cure + "; sync -f $0");
        await("the file system has freed the space").until(() -> probe(watch).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"mount -o remount,ro $0", "mount -o remount,bind,ro $0", "cd /; umount $0"})
    void asksForARepairOfTheMount(String cause) throws Exception {
        VolumeWatch watch = serve("ext4");
        sh(cause);
        assertThat(probe(watch)).extracting(Fault::kind).containsExactly(Fault.Kind.VOLUME);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "rmdir .sfo",
                "ln -s ../data/kept .sfo/health",
                "mkdir .sfo/health",
                "mkfifo .sfo/health",
                "ln -s ../data/kept .sfo/health.new"
            })
    void survivesARestoreOverItsFile(String restore) throws Exception {
        VolumeWatch watch = serve("ext4");
        sh("echo kept >data/kept; rm .sfo/health; " + restore);
        assertThat(probe(watch)).isEmpty();
        assertThat(point().resolve(".sfo/health")).hasSize(4096);
        assertThat(point().resolve("data/kept")).hasContent("kept");
    }

    @Test
    void anImmutableProbeFileIsNoOutage() throws Exception {
        VolumeWatch watch = serve("ext4");
        sh("chattr +i .sfo/health");
        assertThat(probe(watch)).extracting(Fault::kind).containsExactly(Fault.Kind.UNKNOWN);
    }
}
