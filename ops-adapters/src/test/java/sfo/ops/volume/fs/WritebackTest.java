package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.exec.Bundled;
import sfo.ops.volume.qemu.MirrorPair;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.MountedVolume;
import sfo.testing.HostTest;
import sfo.testing.KernelSupport;
import sfo.testing.SimulatedDisk;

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
        // Allow a wide margin, because the kernel's limit varies with the amount of free memory.
        assertThat(bytesWritten(sysfs) - before).isGreaterThan(limit / 2);

        adapter.revert(volume, Facts.of("mounted", "no", "folder", dir.toString()), call());
    }

    /** Samba calls pwrite, and NFS-Ganesha pwritev. */
    @ParameterizedTest
    @ValueSource(strings = {"pwrite", "pwrite -V 2"})
    void theServersLibraryLimitsEachFileOnOlderKernels(String write) throws Exception {
        require("xfs_io", "setarch");
        mountNew("volume", "xfs", 512);
        Path sysfs = Path.of("/sys/dev/block", sh("mountpoint -d volume"));
        long before = bytesWritten(sysfs);
        run(onOlderKernel(), "-c", write + " -b 1m 0 32m", "volume/large");
        assertThat(bytesWritten(sysfs) - before).isGreaterThanOrEqualTo(32 << 20);
    }

    @Test
    void theNextFlushStillReportsAWritebackError() throws Exception {
        require("xfs_io", "setarch");
        SimulatedDisk disk = simulatedDisk(64 << 20);
        String device = disk.attachDevice(argv -> argv);
        mkfs("ext4 -b 4096 -E nodiscard", device);
        sh("mount --mkdir $0 volume; xfs_io -fc 'pwrite 0 4k' -c fsync volume/large", device);
        atEnd(() -> sh("umount volume"));
        long sector = Long.parseLong(sh("xfs_io -c fiemap volume/large | awk 'NR == 2 { print int($3) }'"));
        disk.failWrites(512 * sector, 4096);
        assertThat(attempt(onOlderKernel(), "-c", "pwrite -b 1m 0 33m", "-c", "fsync", "volume/large")
                        .err())
                .startsWith("fsync:");
    }

    /**
     * The command that runs xfs_io with the servers' preload library and client durability. setarch makes the kernel
     * report an old version.
     */
    private List<String> onOlderKernel() throws IOException {
        Files.writeString(dir.resolve("rules"), "-" + dir + "/\n");
        Files.write(dir.resolve("library.so"), Bundled.read("sync-changes.so"));
        return List.of(
                ("setarch --uname-2.6 env -C " + dir + " LD_PRELOAD=./library.so SFO_FLUSH_RULES=rules xfs_io -f")
                        .split(" "));
    }

    private long bytesWritten(Path sysfs) {
        return 512 * Long.parseLong(sh("awk '{ print $7 }' $0/stat", sysfs));
    }
}
