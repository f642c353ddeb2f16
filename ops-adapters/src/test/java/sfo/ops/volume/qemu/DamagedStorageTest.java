package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.ops.Sandbox;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.fs.FileSystemCheck;
import sfo.ops.volume.fs.LoopDevices;
import sfo.ops.volume.qemu.daemon.FrontEndNeeds;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Resource;
import sfo.testing.HostTest;

/** Volumes without a recorded identity, damaged replicas, failed file systems and a QEMU without FUSE. */
@HostTest
class DamagedStorageTest extends Sandbox {
    private final MirrorPair pair = new MirrorPair(this);
    private final Claim claim = claim(1, "a");

    private Volume formatted(FileSystem type) throws Exception {
        Volume volume = MirrorPair.volume(type);
        pair.a.format(volume, claim);
        return volume;
    }

    @ParameterizedTest
    @EnumSource(names = {"EXT4", "XFS", "BTRFS"})
    void volumeOfTheFirstReleaseGainsAnIdentityOnlyFromItsOwnDisk(FileSystem type) throws Exception {
        Volume volume = formatted(type);
        pair.a.demote(volume, claim);
        Path identity = pair.a.mirror.records().resolve("g1/v1.identity");
        String recorded = Files.readString(identity);
        Files.delete(identity);
        Path image = pair.image("a");
        Path own = Files.move(image, dir.resolve("own"));
        new Backing(image, volume).make();
        mkfs(type.name().toLowerCase(Locale.ROOT), image);
        assertThatThrownBy(() -> pair.a.promote(volume, claim)).hasMessageContaining("is not the disk");
        assertThat(identity).doesNotExist();

        Files.move(own, image, StandardCopyOption.REPLACE_EXISTING);
        pair.a.promote(volume, claim);
        assertThat(identity).hasContent(recorded);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "EXT4 | debugfs -w -R 'sif data links_count 9' $0 | e2fsck -fn $0",
                "XFS | xfs_db -x -c 'path /data' -c 'write core.nlinkv2 9' $0 | xfs_repair -n $0"
            })
    void damagedReplicaIsRepaired(FileSystem type, String damage, String verify) throws Exception {
        Volume volume = formatted(type);
        String disk = pair.a.mirror.disk(GROUP, "v1").toString();
        run("sh", "-c", damage, disk);
        assertThat(attempt("sh", "-c", verify, disk).ok()).isFalse();
        check(volume);
        assertThat(attempt("sh", "-c", verify, disk).ok()).isTrue();
    }

    @Test
    void damagedBtrfsIsRefused() throws Exception {
        Volume volume = formatted(FileSystem.BTRFS);
        check(volume);
        run(
                "dd",
                "if=/dev/zero",
                "of=" + pair.a.mirror.disk(GROUP, "v1"),
                "bs=1M",
                "seek=20",
                "count=20",
                "conv=notrunc");
        assertThatThrownBy(() -> check(volume)).hasMessageContaining("--skip fsck:v1");
    }

    private void check(Volume volume) throws Exception {
        checker(EXEC).apply(new Resource.CheckedFileSystem(GROUP, volume), call());
    }

    private FileSystemCheck checker(Exec exec) {
        return new FileSystemCheck(exec, (group, v) -> pair.a.mirror.disk(group, v.name()), pair.a.runtime);
    }

    /** Creates a volume on which the file "letter" exists only in the file system's log. */
    private Volume withDirtyLog(FileSystem type) throws Exception {
        Volume volume = formatted(type);
        onDisk("mount --mkdir $0 $1; echo flushed >$1/letter; sync $1/letter; xfs_io -x -c shutdown $1; umount $1");
        return volume;
    }

    private String onDisk(String script) {
        Path disk = pair.a.mirror.disk(GROUP, "v1");
        String output = run("sh", "-ec", script, disk, pair.a.point());
        // Wait for the loop device to be released. A server that another test is starting briefly holds a copy of every
        // mount.
        until(() -> LoopDevices.over(disk).isEmpty());
        return output;
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "EXT4 | debugfs -w -R 'zap_block -f <8> 0' $0",
                // Overwrites the version in the header of each log record.
                "XFS | at=$(xfs_db -r -c sb -c 'addr logstart' -c daddr $0); for n in $(seq 0 63); do xfs_io -c 'pwrite '$(((${at##* } + n) * 512 + 8))' 4' $0; done"
            })
    void damagedLogIsDiscardedOnlyIfLossIsAccepted(FileSystem type, String damage) throws Exception {
        Volume volume = withDirtyLog(type);
        onDisk(damage);
        assertThat(checker(EXEC).safeCheck(GROUP, volume, call())).isPresent();
        assertThatThrownBy(() -> check(volume)).hasMessageContaining("--accept-loss");
        assertThatThrownBy(() -> pair.a.mount(volume, claim)).hasMessageContaining("--accept-loss");

        checker(EXEC).apply(new Resource.CheckedFileSystem(GROUP, volume, true), call());
        onDisk("mount --mkdir $0 $1; umount $1");
    }

    @ParameterizedTest
    @EnumSource(names = {"EXT4", "XFS"})
    void soundLogSurvivesAnUnrelatedMountFailure(FileSystem type) throws Exception {
        Volume volume = withDirtyLog(type);
        Exec outOfMemory = new Exec(argv -> argv.get(0).equals("mount")
                ? List.of("sh", "-c", "echo 'mount(2) system call failed: Cannot allocate memory.' >&2; exit 32")
                : argv);
        assertThatThrownBy(
                        () -> checker(outOfMemory).apply(new Resource.CheckedFileSystem(GROUP, volume, true), call()))
                .hasMessageContaining("Cannot allocate memory");

        check(volume);
        assertThat(onDisk("mount $0 $1; cat $1/letter; umount $1")).isEqualTo("flushed\n");
    }

    @ParameterizedTest
    @CsvSource({
        "EXT4, 'mount -o remount,errors=remount-ro $0; echo test >/sys/fs/ext4/$(basename $(findmnt -no SOURCE $0))/trigger_fs_error'",
        "EXT4, xfs_io -x -c shutdown $0",
        "XFS, xfs_io -x -c shutdown $0"
    })
    void failedFileSystemIsNoticedAndMountedAgain(FileSystem type, String failure) throws Exception {
        Volume volume = formatted(type);
        pair.a.mount(volume, claim);
        Resource.MountedVolume mounted = pair.a.mounted(volume, claim);
        run("sh", "-ec", failure, pair.a.point());
        assertThat(holds(pair.a.mount, mounted)).isFalse();
        pair.a.mount(volume, claim);
        assertThat(Files.writeString(pair.a.point().resolve("data/letter"), "kept"))
                .hasContent("kept");
    }

    @Test
    void qemuWithoutTheFuseExportIsReported() {
        assertThat(new FrontEndNeeds(EXEC, false).fuseLack(true)).isEmpty();
        Exec withoutFuse = new Exec(argv -> List.of("sh", "-c", "qemu-storage-daemon --help | grep -iv fuse"));
        assertThat(new FrontEndNeeds(withoutFuse, false).fuseLack(true)).isPresent();
    }
}
