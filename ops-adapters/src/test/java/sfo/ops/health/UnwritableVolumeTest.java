package sfo.ops.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** Tests a volume's health probes on real file systems. The test scripts run in the volume's root. */
@HostTest
class UnwritableVolumeTest extends Sandbox {
    private Path point() {
        return dir.resolve("mnt");
    }

    private VolumeWatch serve(String mkfs) throws Exception {
        mountNew("mnt", mkfs, mkfs.equals("xfs") ? 300 : 128);
        onVolume("mkdir .sfo data");
        Volume volume = Samples.volume("tank", 128 << 20, Volume.FileSystem.EXT4);
        Share share = Samples.guestShare("s", 1, "", Map.of());
        VolumeWatch watch = new VolumeWatch(
                EXEC, volume, point(), List.of(share), (symptom, call) -> Optional.empty(), Optional.empty());
        assertThat(probe(watch)).isEmpty();
        return watch;
    }

    private void onVolume(String script) throws HostException {
        run("sh", "-ec", "cd $0; " + script, point());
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
            ext4 | mount -o bind,ro data data | read-only | umount -l data
            ext4 | rmdir data | No such file | mkdir data
            ext4 | mount -t tmpfs other data | mounted over | umount -l data
            ext4 | mount -t tmpfs other $0 | mounted over | test ! -e .sfo; cd /; umount -l $0
            """)
    void namesTheCauseUntilItIsRemoved(String mkfs, String cause, String keyword, String cure) throws Exception {
        VolumeWatch watch = serve(mkfs);
        onVolume(cause);
        assertThat(probe(watch)).singleElement().satisfies(fault -> {
            assertThat(fault.kind()).isEqualTo(Fault.Kind.UNWRITABLE);
            assertThat(fault.text()).contains(keyword);
        });
        onVolume(cure + "; sync -f $0");
        until("the file system has freed the space", () -> probe(watch).isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"mount -o remount,ro $0", "mount -o remount,bind,ro $0", "cd /; umount -l $0"})
    void asksForARepairOfTheMount(String cause) throws Exception {
        VolumeWatch watch = serve("ext4");
        onVolume(cause);
        assertThat(probe(watch)).extracting(Fault::kind).containsExactly(Fault.Kind.VOLUME);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "rmdir .sfo",
                "ln -s ../data/kept .sfo/progress",
                "mkdir .sfo/progress",
                "mkfifo .sfo/progress",
                "ln -s ../data/kept .sfo/health.new"
            })
    void survivesARestoreOverItsFile(String restore) throws Exception {
        VolumeWatch watch = serve("ext4");
        onVolume("echo kept >data/kept; rm .sfo/progress; " + restore);
        assertThat(probe(watch)).isEmpty();
        assertThat(point().resolve(".sfo/progress")).hasSize(4096);
        assertThat(point().resolve("data/kept")).hasContent("kept");
    }

    @Test
    void anImmutableProbeFileIsNoOutage() throws Exception {
        VolumeWatch watch = serve("ext4");
        onVolume("chattr +i .sfo/progress");
        assertThat(probe(watch)).extracting(Fault::kind).containsExactly(Fault.Kind.UNKNOWN);
    }
}
