package sfo.ops.volume.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Suspension;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Comparison.LocalCopy;
import sfo.ops.volume.Comparison.Range;
import sfo.ops.volume.Comparison.Screen;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.json.Json;
import sfo.protocol.model.ServiceHistory;
import sfo.protocol.model.ServiceRun;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;
import sfo.testing.SimulatedDisk;

/** A real file system on a loop device. A copy of its image stands in for the replica. */
@HostTest
class VolumeRepairTest extends Sandbox {
    private static final String MARK = "a block that is told from all others";

    private Path image = dir.resolve("tank.img");
    private final Path other = dir.resolve("replica.img");
    private final Path photo = dir.resolve("tank/photo");
    private Volume volume = volume(128);
    private Hook beforeFetch = () -> {};
    private long marked;

    private interface Hook {
        void run() throws HostException;
    }

    private static Volume volume(long mebibytes) {
        return new Volume(
                "tank",
                mebibytes << 20,
                Volume.FileSystem.BTRFS,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                7810,
                Map.of());
    }

    private void serve(String type) throws IOException {
        if (type.equals("btrfs")) {
            requireBtrfs();
        }
        int mebibytes = type.equals("xfs") ? 320 : 128;
        volume = volume(mebibytes);
        mountNew("tank", type, mebibytes);
    }

    /** Writes the file, whose third block is marked. */
    private void write() throws IOException {
        sh(
                "{ head -c 8192 /dev/urandom; printf %s \"$0\"; head -c 1M /dev/urandom; } | tee original >>tank/photo",
                MARK);
        replicate();
        marked = Long.parseLong(
                sh("grep -abo -m1 \"$0\" tank.img | cut -d: -f1", MARK).strip());
    }

    private void replicate() {
        sh("sync -f tank; cp --sparse=always tank.img replica.img");
    }

    private void rot(Path disk, long at) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(disk.toFile(), "rw")) {
            file.seek(at);
            int old = file.read();
            file.seek(at);
            file.write(~old);
        }
        sh("dd if=tank/photo iflag=nocache count=0 status=none");
    }

    private VolumeRepair repair() {
        var freeze = new FileSystemFreeze(new Suspension(EXEC, dir.resolve("frozen")), () -> image);
        var copy = new LocalCopy(new Backing(image, volume), image, freeze, new RecordFile("g1", "tank", dir));
        return new VolumeRepair("a", copy, new Replica() {
            @Override
            public String appliance() {
                return "b";
            }

            @Override
            public Optional<byte[]> read(long at, int bytes) throws HostException {
                beforeFetch.run();
                return new Backing(other, volume).read(at, bytes);
            }
        });
    }

    private String findings() throws HostException {
        return findings(Instant.now());
    }

    private String findings(Instant now) throws HostException {
        return repair().log().findings("a", true, now).stream()
                .map(reason -> reason.code() + " " + reason.text())
                .collect(Collectors.joining("\n"));
    }

    private void screen(Optional<Instant> behindSince) throws HostException {
        Screen screen = repair().screen(behindSince, Runnable::run);
        screen.beforeOverwrite(new Range(marked / Mirror.PIECE * Mirror.PIECE, Mirror.PIECE), () -> {});
        screen.close();
    }

    private void assertUnreadable() {
        assertThatThrownBy(() -> Files.readAllBytes(photo)).hasMessageContaining("Input/output error");
    }

    private void assertIntact() {
        assertThat(photo).hasSameBinaryContentAs(dir.resolve("original"));
    }

    @Test
    void repairsTheErrorThatAClientMeetsAtOnce() throws Exception {
        serve("btrfs");
        write();
        ErrorWatch watch = new ErrorWatch();
        watch.poll(repair());
        assertThat(findings()).isEmpty();
        rot(image, marked);
        assertUnreadable();
        // The kernel limits the rate of its messages, so other tests may cause this error to go unlogged.
        until(() -> {
            watch.poll(repair());
            return repair().repairedBlocks() == 1;
        });
        assertIntact();
        assertThat(findings()).contains("BLOCKS-REPAIRED repaired 1 block", image + " of a", "files: " + photo);
        assertThat(findings(Instant.now().plus(Duration.ofDays(8)))).doesNotContain("BLOCKS-REPAIRED");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "BTRFS warning (device DEVICE): csum failed root 5 ino 257 off 8192 csum 0x1 expected csum 0x2 mirror 1",
                "BTRFS error (device DEVICE state M): unable to fixup (regular) error at logical LOGICAL on dev /dev/DEVICE",
                "critical medium error, dev DEVICE, sector SECTOR op 0x0:(READ) flags 0x0 phys_seg 1 prio class 2"
            })
    void locatesAnErrorByItsMessage(String message) throws Exception {
        serve("btrfs");
        write();
        rot(image, marked);
        BtrfsLayout layout = repair().btrfs().orElseThrow();
        String logged = message.replace("SECTOR", "" + marked / 512)
                .replace(
                        "LOGICAL",
                        "" + layout.blocks(new Range(marked, 4096)).get(0).logical());
        new ErrorWatch(() -> List.of(logged.replace("DEVICE", "sdz"))).poll(repair());
        assertThat(repair().repairedBlocks()).isZero();
        new ErrorWatch(() -> List.of(
                        logged.replace("DEVICE", "" + layout.fs().device().getFileName())))
                .poll(repair());
        assertIntact();
    }

    @Test
    void checksTheWholeVolumeIfTheLogIsSilent() throws Exception {
        serve("btrfs");
        write();
        rot(image, marked);
        assertUnreadable();
        new ErrorWatch(List::of).poll(repair());
        until(() -> findings().startsWith("BLOCKS-REPAIRED") && !findings().contains("VOLUME-UNCHECKED"));
        assertIntact();
    }

    @Test
    void rewritesAnUnreadableSector() throws Exception {
        serve("btrfs");
        write();
        sh("umount tank; cp --sparse=always tank.img replica.img");
        SimulatedDisk disk = simulatedDisk(volume.bytes());
        image = disk.attachFile(command -> command);
        sh("dd if=tank.img of=$0 bs=1M conv=sparse,notrunc,fsync status=none; mount -o loop $0 tank", image);
        atEnd(() -> sh("umount tank"));
        sh("dd if=/dev/zero of=$0 bs=4096 seek=$1 count=1 conv=notrunc,fsync status=none", image, marked / 4096);
        disk.failReads(marked, 4096);
        sh("dd if=$0 iflag=nocache count=0 status=none", image);
        assertThat(repair().copy().backing().read(marked, 4096)).isEmpty();
        // A real disk remaps the sector at the write, which follows the fetch.
        beforeFetch = disk::repair;
        repair().sweep(() -> {});
        assertThat(findings()).contains("repaired 1 block");
        assertIntact();
    }

    @Test
    void repairsBothCopiesOfATreeBlock() throws Exception {
        serve("btrfs");
        write();
        List<BtrfsBlock> trees = repair().btrfs().orElseThrow().blocks(new Range(0, volume.bytes())).stream()
                .filter(Block::tree)
                .toList();
        // The root of the file tree changes only with a write.
        long logical =
                Long.parseLong(sh("btrfs inspect-internal dump-tree -t 5 tank.img | awk '/^leaf/ { print $2; exit }'")
                        .strip());
        List<BtrfsBlock> copies =
                trees.stream().filter(block -> block.logical() == logical).toList();
        assertThat(copies).isNotEmpty();
        for (Block block : copies) {
            rot(image, block.at() + 500);
        }
        repair().sweep(() -> {});
        assertThat(repair().repairedBlocks()).isEqualTo(copies.size());
        run("btrfs", "scrub", "start", "-B", "-r", dir.resolve("tank"));
    }

    @Test
    void neverWritesToABlockThatWasFreedDuringTheRepair() throws Exception {
        serve("btrfs");
        write();
        rot(image, marked);
        beforeFetch = () -> sh("rm -f tank/photo; sync -f tank; btrfs filesystem sync tank");
        repair().sweep(() -> {});
        assertThat(attempt("grep", "-aq", MARK, image).ok()).isFalse();
        assertThat(findings()).isEmpty();
    }

    @Test
    void namesTheFileAndTheNewestGoodSnapshotIfBothCopiesAreBad() throws Exception {
        serve("btrfs");
        sh("mkdir tank/.snapshots; echo old >tank/photo");
        snapshot("z-2026-01-01T030000.000Z");
        snapshot("b-2026-01-02T030000.000Z");
        sh("rm tank/photo");
        write();
        snapshot("a-2026-01-03T030000.000Z");
        replicate();
        rot(image, marked);
        rot(other, marked + 1);
        repair().sweep(() -> {});
        assertThat(findings()).doesNotContain("off-site state");
        Instant synced = Instant.now().plusSeconds(1);
        var run =
                new ServiceRun("a", synced, Optional.of(synced), ServiceRun.Outcome.DONE, "", "SYNC / vault:/copy", "");
        Durable.write(dir.resolve("tank/.sfo/auto/offsite.json"), Json.bytes(ServiceHistory.NONE.and(run)));
        repair().sweep(() -> {});
        assertThat(findings())
                .startsWith("FILES-DAMAGED")
                .contains(
                        "b has no good copy",
                        photo
                                + " (newest snapshot without the damage: b-2026-01-02T030000.000Z; the off-site state of ",
                        "at vault:/copy has it)")
                .contains(".snapshots/a-2026-01-03T030000.000Z/photo");
        assertThatThrownBy(repair()::requireUndamaged).hasMessageContaining(photo.toString());
        screen(Optional.empty());

        sh("rm tank/photo; btrfs subvolume delete -c tank/.snapshots/a-*; sync -f tank");
        until(() -> {
            sh("btrfs filesystem sync tank");
            new ErrorWatch(List::of).poll(repair());
            return findings().isEmpty();
        });
    }

    private void snapshot(String name) {
        sh("btrfs subvolume snapshot -r tank tank/.snapshots/$0", name);
    }

    @Test
    void comparisonWaitsUntilTheGoodCopyIsFetched() throws Exception {
        serve("btrfs");
        write();
        rot(image, marked);
        beforeFetch = () -> {
            throw new Replica.Unsupported("b");
        };
        assertThatThrownBy(() -> screen(Optional.of(Instant.now()))).hasMessageContaining("so it is not overwritten");
        assertThat(findings()).contains("FILES-DAMAGED", "b runs a release that cannot send blocks", photo.toString());
        beforeFetch = () -> {};
        screen(Optional.of(Instant.now()));
        assertIntact();
        assertThat(findings()).startsWith("BLOCKS-REPAIRED").doesNotContain("FILES-DAMAGED");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs", "btrfs"})
    void savesAndNamesWhatNoChecksumCovers(String type) throws Exception {
        serve(type);
        sh(type.equals("btrfs") ? "touch tank/photo; chattr +C tank/photo" : "true");
        write();
        rot(image, marked);

        screen(Optional.of(Instant.now()));
        assertThat(findings()).as("a write to the file explains the difference").isEmpty();
        screen(Optional.of(Instant.now().plus(Duration.ofHours(1))));
        assertThat(findings()).startsWith("BLOCKS-OVERWRITTEN").contains("files: " + photo);
        long block = marked / 4096 * 4096;
        try (Stream<Path> saved = Files.list(dir.resolve("tank.overwritten"))) {
            assertThat(saved).hasSize(2).allSatisfy(one -> {
                assertThat(one.resolve("index")).hasContent(block + " " + (8192 + block - marked) + " " + photo);
                assertThat(Files.readString(one.resolve("blocks"), StandardCharsets.ISO_8859_1))
                        .hasSize(4096)
                        .contains(MARK);
            });
        }
        assertThat(repair().differingFiles(List.of(new Range(block, 4096)))).isEqualTo(photo.toString());
        repair().log().forget();
        assertThat(findings()).isEmpty();
        assertThat(dir.resolve("tank.overwritten")).doesNotExist();
    }

    @Test
    void namesTheFilesWhoseBlocksDoNotFitIntoTheDataDirectory() throws Exception {
        serve("ext4");
        write();
        rot(image, marked);
        sh("mount --mkdir -t tmpfs -o size=1M none tank.overwritten");
        atEnd(() -> sh("umount tank.overwritten"));
        screen(Optional.of(Instant.now()));
        assertThat(findings()).isEmpty();
        screen(Optional.empty());
        assertThat(findings()).startsWith("BLOCKS-OVERWRITTEN").contains("nearly full", "files: " + photo);
    }

    @Test
    void savesNoFreeSpaceOfBtrfs() throws Exception {
        serve("btrfs");
        write();
        marked = volume.bytes() - 4096;
        rot(other, marked);
        screen(Optional.empty());
        assertThat(dir.resolve("tank.overwritten")).doesNotExist();
    }

    @Test
    void olderPeerDoesNotBlockAComparisonWithoutChecksums() throws Exception {
        serve("ext4");
        write();
        beforeFetch = () -> {
            throw new HostException("no answer from b");
        };
        assertThatThrownBy(() -> screen(Optional.empty())).hasMessage("no answer from b");
        beforeFetch = () -> {
            throw new Replica.Unsupported("b");
        };
        screen(Optional.empty());
    }
}
