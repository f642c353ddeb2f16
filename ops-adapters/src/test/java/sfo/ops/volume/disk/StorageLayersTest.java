package sfo.ops.volume.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Sandbox;
import sfo.ops.exec.Exec;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.Zfs;
import sfo.testing.HostTest;

/** The layers that this machine's kernel has. {@code RaidIT} covers md and LVM. */
@HostTest
class StorageLayersTest extends Sandbox {
    private static StorageLayers layers(Zfs zfs) {
        return new StorageLayers(EXEC, zfs, call());
    }

    @Test
    void findsABtrfsThatLacksADeviceBelowALoopDevice() throws Exception {
        requireBtrfs();
        assertThat(degradedBelow(fileOnMirroredBtrfs("whole", false))).isEmpty();
        Path file = fileOnMirroredBtrfs("degraded", true);
        assertThat(degradedBelow(Path.of(sh("losetup --find --show $0", file)))).hasSize(1);
    }

    /** Mounts only once, because another test's mount namespace can keep an unmounted file system's devices busy. */
    private Path fileOnMirroredBtrfs(String name, boolean losesADevice) {
        String one = loopDevice(name + ".1", 128 << 20);
        String two = loopDevice(name + ".2", 128 << 20);
        mkfs("btrfs -draid1 -mraid1", one, two);
        if (losesADevice) {
            sh("wipefs -qaf $0; btrfs device scan --forget $0", two);
        }
        sh("mount --mkdir -o $0 $1 $2; truncate -s 1M $2/file", losesADevice ? "degraded" : "device=" + two, one, name);
        return dir.resolve(name).resolve("file");
    }

    private static List<StorageLayers.Flaw> degradedBelow(Path path) throws Exception {
        StorageLayers layers = layers(new Zfs(EXEC, List.of()));
        layers.visit(path);
        return layers.degraded();
    }

    /** A directory stands in for the array's entry in sysfs. */
    @ParameterizedTest
    @CsvSource({"1,recover,true", "1,idle,false", "2,recover,false"})
    void anArrayThatIsBeingBuiltNeedsNoNewDisk(int missing, String action, boolean passing) throws Exception {
        sh("mkdir -p md0/md; cd md0/md; echo $0 >degraded; echo $1 >sync_action; echo 4 >raid_disks", missing, action);
        StorageLayers layers = layers(new Zfs(EXEC, List.of()));
        layers.visitDevice(dir.resolve("md0"));
        assertThat(layers.degraded()).extracting(StorageLayers.Flaw::passing).containsExactly(passing);
    }

    @Test
    void findsADegradedPool() throws Exception {
        require("zfs-fuse");
        List<String> within = ZfsDaemon.start(this, "a").within();
        Zfs zfs = new Zfs(EXEC, within);
        sh("truncate -s 64M one two");
        run(within, "zpool", "create", "-m", "none", "pool", "mirror", dir.resolve("one"), dir.resolve("two"));
        StorageLayers whole = layers(zfs);
        whole.visitDataset("pool", true);
        assertThat(whole.degraded()).isEmpty();

        run(within, "zpool", "offline", "pool", dir.resolve("two"));
        StorageLayers broken = layers(zfs);
        broken.visitDataset("pool", true);
        assertThat(broken.degraded()).extracting(StorageLayers.Flaw::command).containsExactly("zpool status pool");
    }

    @Test
    void findsAFlawBelowAPool() throws Exception {
        requireBtrfs();
        require("zfs-fuse");
        Path file = fileOnMirroredBtrfs("degraded", true);
        List<String> within = ZfsDaemon.start(this, "a").within();
        sh("truncate -s 64M $0", file);
        run(within, "zpool", "create", "-m", "none", "pool", file);
        StorageLayers layers = layers(new Zfs(EXEC, within));
        layers.visitDataset("pool", true);
        assertThat(layers.degraded()).extracting(StorageLayers.Flaw::command).containsExactly("btrfs filesystem show");
    }

    /** zfs-fuse lacks the property, so a script stands in for OpenZFS. */
    @Test
    void findsAndCorrectsDatasetsThatIgnoreFlushes() throws Exception {
        String script = """
                case "$*" in
                "zfs list"*) printf 'standard\\tpool/tank\\ndisabled\\tpool/tank/fast vms\\nalways\\tpool/tank/db\\n' ;;
                "zfs set"*) printf '%s|' "$@" >>$0/changes ;;
                esac
                """;
        Zfs zfs = new Zfs(new Exec(), List.of("sh", "-c", script, dir.toString()));
        StorageLayers layers = layers(zfs);
        layers.visitDataset("pool/tank", false);
        assertThat(layers.unflushed()).isEmpty();
        layers.visitDataset("pool/tank", true);
        assertThat(layers.unflushed())
                .extracting(StorageLayers.Flaw::command)
                .containsExactly("zfs set sync=standard 'pool/tank/fast vms'");

        zfs.honorFlushes("pool/tank", call());
        assertThat(Files.readString(dir.resolve("changes"))).isEqualTo("zfs|set|sync=standard|pool/tank/fast vms|");
    }
}
