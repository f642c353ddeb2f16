package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.server.Preload;
import sfo.ops.volume.qemu.MirrorPair;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.MountedVolume;
import sfo.testing.HostTest;
import sfo.testing.KernelSupport;

/** The running kernel enforces a mounted volume's {@link DirtyLimit}. */
@HostTest
class WritebackTest extends Sandbox {
    @ParameterizedTest
    @EnumSource(value = FileSystem.class, mode = EnumSource.Mode.EXCLUDE, names = "ZFS")
    void aWriterCannotExceedTheLimit(FileSystem type) throws Exception {
        require("mkfs.xfs");
        if (type == FileSystem.BTRFS) {
            requireBtrfs();
        }
        Path image = newImage("image", type.name().toLowerCase(Locale.ROOT), 2048);
        Path device = Path.of(sh("losetup --find --show $0", image));
        Path sysfs = Path.of("/sys/block/" + device.getFileName());
        KernelSupport.assume(Files.exists(sysfs.resolve("bdi/strict_limit")), "strict dirty limits");
        FileSystemMount adapter = new FileSystemMount(EXEC, (group, volume) -> image);
        MountedVolume volume = new MountedVolume(
                GROUP, MirrorPair.volume(type), dir.resolve("g/v").toString(), claim(1, "a"));
        sh("mount --mkdir $0 g/v; mkdir g/v/.sfo", device);
        adapter.apply(volume, call());

        long limit = type == FileSystem.BTRFS ? DirtyLimit.BTRFS_BYTES : DirtyLimit.BYTES;
        long before = bytesWritten(sysfs);
        sh("dd if=/dev/zero of=g/v/large bs=1M count=$0", (2 * limit) >> 20);
        // The kernel's limit follows the free memory, so it is approximate.
        assertThat(bytesWritten(sysfs) - before).isGreaterThan(limit / 2);

        adapter.revert(volume, Facts.of("mounted", "no", "folder", dir.toString()), call());
    }

    /** Samba calls pwrite, and NFS-Ganesha pwritev. */
    @ParameterizedTest
    @ValueSource(strings = {"pwrite", "pwrite -V 2"})
    void theServersLibraryLimitsEachFileOnOlderKernels(String write) throws Exception {
        require("xfs_io", "setarch");
        Path root = mountNew("volume", "xfs", 512);
        Path sysfs = Path.of("/sys/dev/block", sh("mountpoint -d volume"));
        Files.writeString(dir.resolve("rules"), "-" + root + "/\n");
        try (InputStream library = Preload.class.getResourceAsStream("sync-changes.so")) {
            Files.copy(library, dir.resolve("library.so"));
        }
        long before = bytesWritten(sysfs);
        sh(
                "setarch --uname-2.6 env LD_PRELOAD=./library.so SFO_FLUSH_RULES=rules xfs_io -fc \"$0 -b 1m 0 40m\" volume/large",
                write);
        assertThat(bytesWritten(sysfs) - before).isGreaterThanOrEqualTo(16 << 20);
    }

    private long bytesWritten(Path sysfs) {
        return 512 * Long.parseLong(sh("awk '{ print $7 }' $0/stat", sysfs));
    }
}
