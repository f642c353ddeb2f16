package sfo.ops.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.health.ProbeProcess.Request;
import sfo.ops.volume.BlockStat;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.model.VolumeProgress;
import sfo.testing.HostTest;

/** The progress that a probe reports must be on the disk, where it can be read without a mount or a journal replay. */
@HostTest
class DiskProgressTest extends Sandbox {
    private WriteProbe serve(FileSystem type, String mkfs) {
        Path point = mountNew("mnt", mkfs, type == FileSystem.XFS ? 300 : 128);
        Path device = Path.of(sh("mkdir mnt/.sfo; findmnt -no SOURCE mnt"));
        return new WriteProbe(EXEC, point, List.of(), Optional.of(new DiskProgress(type, device)));
    }

    private VolumeProgress advance(WriteProbe probe, FileSystem type) throws HostException {
        if (type == FileSystem.BTRFS) {
            sh("date >>mnt/file; sync -f mnt");
        }
        probe.start(Duration.ZERO, true);
        probe.await(Duration.ofSeconds(30));
        assertThat(probe.error()).isEmpty();
        return probe.progress().orElseThrow();
    }

    private VolumeProgress read(FileSystem type, String image, long offset) throws HostException {
        return new DiskProgress(type, dir.resolve(image)).read(EXEC, offset, call());
    }

    @ParameterizedTest
    @CsvSource({"EXT4, ext4 -b 1024", "EXT4, ext4 -b 4096", "XFS, xfs", "XFS, xfs -s size=4096", "BTRFS, btrfs"})
    void aCopyOfTheDiskHasTheProgressOfItsTime(FileSystem type, String mkfs) throws Exception {
        WriteProbe probe = serve(type, mkfs);
        VolumeProgress earlier = advance(probe, type);
        sh("cp --sparse=always mnt.img earlier.img");
        VolumeProgress later = advance(probe, type);
        sh("cp --sparse=always mnt.img later.img");

        assertThat(later.index()).isGreaterThan(earlier.index());
        assertThat(read(type, "earlier.img", later.offset()))
                .matches(found -> found.includes(earlier) && !found.includes(later));
        assertThat(read(type, "later.img", later.offset())).matches(found -> found.includes(later));
    }

    @ParameterizedTest
    @CsvSource({
        "rm -r .sfo",
        "echo sfo-progress 1 >.sfo/progress",
        "echo sfo-progress 99999999999999999999 >.sfo/progress"
    })
    void aClientThatReplacesTheStampDoesNotSetTheProgressBack(String replace) throws Exception {
        WriteProbe probe = serve(FileSystem.EXT4, "ext4");
        advance(probe, FileSystem.EXT4);
        VolumeProgress before = advance(probe, FileSystem.EXT4);
        sh("cd mnt; " + replace);
        assertThat(advance(probe, FileSystem.EXT4).index()).isEqualTo(before.index() + 1);
    }

    @ParameterizedTest
    @CsvSource({"EXT4, 'ext4 -E lazy_itable_init=0'", "XFS, xfs"})
    void aQuietStampIsOnTheDiskAndLeavesNothingToWrite(FileSystem type, String mkfs) throws Exception {
        VolumeProgress before = advance(serve(type, mkfs), type);
        Path device = BlockStat.directory(stamp()).orElseThrow();
        // Let the stamp's time differ from that of the last one.
        sh("touch -d yesterday mnt/.sfo/progress; sync -f mnt");

        assertThat(new ProbeProcess(EXEC, ProbeProcess.LINGER)
                        .ask(Request.WRITE_QUIETLY, 0, stamp())
                        .error())
                .isEmpty();

        assertThat(read(type, "mnt.img", before.offset()).index()).isEqualTo(before.index() + 1);
        if (type == FileSystem.XFS) {
            // XFS has no call that writes back its metadata without writing the log too.
            assertThat(sh("find mnt/.sfo/progress -mmin -60")).isEmpty();
        } else {
            long sectors = BlockStat.read(device).orElseThrow().sectors();
            sh("sync -f mnt");
            assertThat(BlockStat.read(device).orElseThrow().sectors()).isEqualTo(sectors);
        }
    }

    @ParameterizedTest
    @CsvSource({"EXT4, ext4, umount mnt", "XFS, xfs, umount mnt", "EXT4, ext4, another agent"})
    void theProgressFollowsWritesWhileNoAgentRuns(FileSystem type, String mkfs, String end) throws Exception {
        WriteProbe next = serve(type, mkfs);
        VolumeProgress last = advance(next, type);
        Process orphan = new ProcessBuilder(Bundled.VOLUME_PROBE.path()).start();
        try {
            try (OutputStream requests = orphan.getOutputStream()) {
                requests.write(Request.KEEP.text(last.index(), stamp()).getBytes(StandardCharsets.UTF_8));
                requests.flush();
                assertThat(orphan.getInputStream().read()).isEqualTo('+');
            }
            for (int write = 0; write < 2; write++) {
                long index = read(type, "mnt.img", last.offset()).index();
                sh("date >>mnt/file; sync mnt/file");
                until(() -> read(type, "mnt.img", last.offset()).index() > index);
            }

            until(() -> end.startsWith("umount")
                    ? EXEC.run(call(), "umount", dir.resolve("mnt").toString()).ok()
                    : advance(next, type).index() > 0);
            until(() -> !orphan.isAlive());
        } finally {
            orphan.destroyForcibly();
        }
    }

    private Path stamp() {
        return dir.resolve("mnt/.sfo/progress");
    }

    @Test
    void anotherFileSystemOrABlankDiskIncludesNothing() throws Exception {
        VolumeProgress served = advance(serve(FileSystem.BTRFS, "btrfs"), FileSystem.BTRFS);
        newImage("other.img", "btrfs", 128);
        sh("truncate -s 1M blank.img; : >empty.img");

        assertThat(read(FileSystem.BTRFS, "other.img", 0).includes(served.at(0)))
                .isFalse();
        for (FileSystem type : FileSystem.values()) {
            assertThat(read(type, "blank.img", 4096)).isEqualTo(VolumeProgress.NONE);
            assertThat(read(type, "empty.img", 4096)).isEqualTo(VolumeProgress.NONE);
        }
        assertThatThrownBy(() -> read(FileSystem.EXT4, "missing.img", 0)).isInstanceOf(HostException.class);
    }
}
