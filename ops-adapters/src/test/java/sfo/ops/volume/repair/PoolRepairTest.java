package sfo.ops.volume.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Suspension;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Comparison.LocalCopy;
import sfo.ops.volume.Comparison.Range;
import sfo.ops.volume.Comparison.Screen;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** A real pool in a file. A copy of the file stands in for the replica. */
@HostTest
class PoolRepairTest extends Sandbox {
    private static final String MARK = "a block that is told from all others";
    private static final Volume VOLUME = new Volume(
            "tank", 128L << 20, Volume.FileSystem.ZFS, Volume.Mode.SYNCHRONOUS, Volume.LinkLoss.SOLO, 7810, Map.of());

    private final Path image = dir.resolve("disks/tank.img");
    private final Path other = dir.resolve("replica.img");
    private final Path photo = dir.resolve("tank/child/a photo");
    private Zfs zfs = new Zfs(EXEC, List.of());
    private Runnable beforeFetch = () -> {};
    private boolean reachable = true;
    private long marked;

    @BeforeEach
    void createThePool() throws Exception {
        zfs = new Zfs(EXEC, ZfsDaemon.start(this, "a").within());
        sh("mkdir disks; truncate -s 128M disks/tank.img");
        zfs("zpool create -o ashift=12 -o cachefile=none -R " + dir + " -m /tank g1.tank " + image);
        zfs("zfs create g1.tank/child");
        Files.writeString(photo, "old");
        zfs("zfs snapshot -r g1.tank@old");
        sh("{ printf %s \"$0\"; head -c 300K /dev/urandom; } | tee original >\"$1\"", MARK, photo);
        zfs("zfs snapshot -r g1.tank@new");
        sh("cp --sparse=always disks/tank.img replica.img");
        marked = Long.parseLong(
                sh("grep -abo \"$0\" disks/tank.img | cut -d: -f1 | awk '$1 % 4096 == 0' | tail -n 1", MARK)
                        .strip());
    }

    private String zfs(String command) {
        try {
            return zfs.need(call(), command.split(" "));
        } catch (HostException e) {
            throw new AssertionError(e);
        }
    }

    /** The export empties the cache. */
    private void rot(Path... disks) throws IOException, HostException {
        zfs.needFree(call(), "zpool", "export", "g1.tank");
        for (Path disk : disks) {
            try (RandomAccessFile file = new RandomAccessFile(disk.toFile(), "rw")) {
                file.seek(marked);
                file.write('!');
            }
        }
        zfs("zpool import -d " + image.getParent() + " -R " + dir + " g1.tank");
    }

    private VolumeRepair repair() {
        var freeze = new FileSystemFreeze(new Suspension(EXEC, dir.resolve("frozen")), () -> image);
        var copy = new LocalCopy(new Backing(image, VOLUME), image, freeze, new RecordFile("g1", "tank", dir));
        Replica replica = new Replica() {
            @Override
            public String appliance() {
                return "b";
            }

            @Override
            public Optional<byte[]> read(long at, int bytes) throws HostException {
                if (!reachable) {
                    throw new HostException("b is not responding");
                }
                beforeFetch.run();
                return new Backing(other, VOLUME).read(at, bytes);
            }
        };
        return new VolumeRepair("a", copy, replica, zfs);
    }

    private String findings() throws HostException {
        return repair().log().findings("a", true, Instant.now()).stream()
                .map(reason -> reason.code() + " " + reason.text())
                .collect(Collectors.joining("\n"));
    }

    private void screen() throws HostException {
        Screen screen = repair().screen(Optional.of(Instant.now()), Runnable::run);
        screen.beforeOverwrite(new Range(marked / Mirror.PIECE * Mirror.PIECE, Mirror.PIECE), () -> {});
        screen.finish(() -> {});
    }

    private void assertRepaired() throws HostException {
        assertThat(photo).hasSameBinaryContentAs(dir.resolve("original"));
        assertThat(findings()).startsWith("BLOCKS-REPAIRED repaired 1 block").contains("a photo");
        assertThat(zfs("zfs list -t snapshot")).doesNotContain("sfo-repair");
    }

    @Test
    void repairsTheErrorThatAClientMeets() throws Exception {
        rot(image);
        assertThatThrownBy(() -> Files.readAllBytes(photo)).hasMessageContaining("Input/output error");
        until(() -> zfs("zpool status -v g1.tank").contains("a photo"));
        new ErrorWatch(List::of).poll(repair());
        assertRepaired();
    }

    @Test
    void repairsWhatAScrubFindsInASnapshot() throws Exception {
        rot(image);
        zfs("zpool scrub g1.tank");
        until(() -> zfs("zpool status -v g1.tank").contains("g1.tank/child@new:/a photo"));
        assertThat(repair().sweep(() -> {})).isTrue();
        assertRepaired();
    }

    @Test
    void aComparisonRepairsWhatNobodyHasRead() throws Exception {
        rot(image);
        reachable = false;
        assertThatThrownBy(this::screen).hasMessageContaining("b is not responding");
        reachable = true;
        screen();
        assertRepaired();
    }

    @Test
    void aComparisonLeavesTheGoodLocalCopy() throws Exception {
        rot(other);
        screen();
        assertThat(photo).hasSameBinaryContentAs(dir.resolve("original"));
        assertThat(findings()).isEmpty();
    }

    @Test
    void writesNothingOnceNoSnapshotHoldsTheBlock() throws Exception {
        rot(image);
        Screen screen = repair().screen(Optional.of(Instant.now()), Runnable::run);
        screen.beforeOverwrite(new Range(marked / Mirror.PIECE * Mirror.PIECE, Mirror.PIECE), () -> {});
        beforeFetch = () -> zfs("zfs destroy -r g1.tank@.sfo-repair");
        screen.finish(() -> {});
        assertThat(new Backing(image, VOLUME).read(marked, 4096).orElseThrow()[0])
                .isEqualTo((byte) '!');
    }

    @Test
    void namesTheFileAndTheNewestGoodSnapshotIfBothCopiesAreBad() throws Exception {
        rot(image, other);
        screen();
        assertThat(findings())
                .startsWith("FILES-DAMAGED")
                .contains("b has no good copy", photo + " (newest snapshot without the damage: old)");
        Files.delete(photo);
        new ErrorWatch(List::of).poll(repair());
        assertThat(findings()).isEmpty();
    }

    @Test
    void aFileNameCannotImitateABlock() throws Exception {
        Path forged = photo.resolveSibling("x\nIndirect blocks:\n 0 L0 DVA[0]=<0:0:1000> [L0 ZFS plain file] fletcher4"
                + " uncompressed LE contiguous unique single size=1000L/1000P birth=1L/1P fill=1 cksum=1:2:3:4\ny");
        Files.createDirectories(forged.getParent());
        Files.writeString(forged, "content");
        Screen screen = repair().screen(Optional.of(Instant.now()), Runnable::run);
        screen.beforeOverwrite(new Range(4 << 20, Mirror.PIECE), () -> {});
        screen.finish(() -> {});
        assertThat(findings()).isEmpty();
    }
}
