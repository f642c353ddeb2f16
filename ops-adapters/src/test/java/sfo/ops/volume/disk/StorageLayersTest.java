package sfo.ops.volume.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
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
        sh("truncate -s 128M one two; mkdir mounted");
        String one = sh("losetup --find --show one");
        String two = sh("losetup --find --show two");
        sh("mkfs.btrfs -q -draid1 -mraid1 $0 $1; mount -o device=$1 $0 mounted; truncate -s 1M mounted/file", one, two);
        assertThat(degradedBelow(dir.resolve("mounted/file"))).isEmpty();

        until(() -> attempt("umount", dir.resolve("mounted")).ok());
        sh("wipefs -qaf $0", two);
        until(() -> attempt("btrfs", "device", "scan", "--forget", two).ok());
        sh("mount -o degraded $0 mounted", one);
        assertThat(degradedBelow(Path.of(sh("losetup --find --show mounted/file"))))
                .hasSize(1);
    }

    private static List<StorageLayers.Flaw> degradedBelow(Path path) throws Exception {
        StorageLayers layers = layers(new Zfs(EXEC, List.of()));
        layers.visit(path);
        return layers.degraded();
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
