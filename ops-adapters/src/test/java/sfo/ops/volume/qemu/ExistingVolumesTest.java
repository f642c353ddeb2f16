package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.volume.ExistingVolumes;
import sfo.ops.volume.fs.LoopDevices;
import sfo.ops.volume.fs.PoolImport;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.ImportedPool;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/**
 * Tests that existing file systems and pools keep their data when they become volumes of the built-in mirror, even if
 * the conversion fails.
 */
@Timeout(240)
@HostTest
@LongTest
@Isolated
class ExistingVolumesTest extends Sandbox {
    private static final Claim FIRST = claim(1, "a");
    private static final Claim SECOND = claim(2, "b");

    private final MirrorPair pair = new MirrorPair(this);
    private final Path image = dir.resolve("old.img");

    @BeforeEach
    void start() throws Exception {
        sh("mkdir hand; head -c 1M /dev/urandom >letter; truncate -s 96M old.img");
    }

    private void zfs(String script) throws HostException {
        pair.a.zfs().need(call(), "sh", "-ec", "cd " + dir + "; " + script);
    }

    private void fill(String type) throws HostException {
        int mebibytes = Map.of("xfs", 300, "btrfs", 128).getOrDefault(type, 96);
        newImage("old.img", type, mebibytes);
        sh("mount old.img hand; cp letter hand; umount hand");
    }

    private Path attach(String options) {
        return Path.of(sh("losetup --find --show " + options + " old.img"));
    }

    private ExistingVolumes existing() {
        return pair.a.mirror.existing(dir.resolve("fstab"));
    }

    private ExistingData inspect(Path device) throws HostException {
        return existing().inspect(GROUP, "v1", device, FIRST, call());
    }

    private Volume keep(Path device) throws HostException {
        ExistingData data = inspect(device);
        Volume volume = Samples.volume("v1", data.bytes(), data.fileSystem(), Map.of("a", device.toString(), "b", ""));
        existing().keep(GROUP, volume, FIRST, call());
        return volume;
    }

    private void assertRefused(Path device, String... message) {
        assertThatThrownBy(() -> inspect(device)).hasMessageContainingAll(message);
        assertThat(pair.a.mirror.records().resolve(GROUP)).doesNotExist();
    }

    private void assertLetterIn(Path directory) {
        assertThat(directory.resolve("letter")).hasSameBinaryContentAs(dir.resolve("letter"));
    }

    private void assertMountsByHand() throws HostException {
        sh("mount old.img hand; trap 'umount hand' EXIT; cmp letter hand/letter");
    }

    @ParameterizedTest
    @EnumSource(names = {"EXT4", "XFS", "BTRFS"})
    void aFileSystemReachesTheReplicaAndOutlivesTheVolume(FileSystem type) throws Exception {
        fill(type.name().toLowerCase(Locale.ROOT));
        String before = sh("cksum old.img");
        Volume volume = keep(image);
        assertThat(volume.fileSystem()).isEqualTo(type);
        assertThat(volume.bytes()).isEqualTo(Files.size(image));
        assertThat(sh("cksum old.img")).isEqualTo(before);

        pair.b.mirror.create(GROUP, volume, call());
        pair.a.promote(volume, FIRST);
        pair.a.mount(volume, FIRST);
        pair.mirror(pair.a, pair.b, volume, FIRST);
        pair.a.unmount(volume, FIRST);
        pair.a.demote(volume, FIRST);
        pair.b.promote(volume, SECOND);
        pair.b.mount(volume, SECOND);
        assertLetterIn(pair.b.point());

        pair.a.restartAgent();
        pair.a.mirror.destroy(GROUP, volume, call());
        assertThatThrownBy(() -> existing().inspect("g2", "v1", image, claim(1, "c"), call()))
                .hasMessageContainingAll("another group", ".sfo/claim");
        // Unmount on b first, because XFS and btrfs refuse a second mount of the same UUID.
        pair.b.unmount(volume, SECOND);
        assertMountsByHand();
    }

    @Test
    void anInterruptedCreationNeitherFormatsNorDeletesAndCanBeRepeated() throws Exception {
        fill("ext4");
        Volume volume = keep(image);
        assertThat(pair.a.state(volume).sync())
                .as("a peer needs consent to overwrite it")
                .isEqualTo(Sync.SOLO);
        assertThatThrownBy(() -> existing().inspect("g2", "x", image, FIRST, call()))
                .hasMessageContaining("backing storage of volume g1/v1");
        pair.a.promote(volume, FIRST);
        pair.a.restartAgent();
        assertThat(keep(image)).isEqualTo(volume);

        pair.a.cutPower(volume);
        pair.a.mirror.wipeBacking(GROUP, volume, call());
        pair.a.mirror.create(GROUP, volume, call());
        assertThat(keep(image)).isEqualTo(volume);
        pair.a.promote(volume, FIRST);
        assertThatThrownBy(() -> pair.a.mirror.format(GROUP, volume, call())).hasMessageContaining("never formatted");
        pair.a.demote(volume, FIRST);
        existing().abandon(GROUP, volume, call());

        assertThat(pair.a.mirror.records().resolve(GROUP)).isEmptyDirectory();
        assertMountsByHand();
    }

    @Test
    void aFileIsNotDeletedAfterItsRecordsWereLost() throws Exception {
        fill("ext4");
        Volume volume = keep(image);
        pair.a.promote(volume, FIRST);
        pair.a.mount(volume, FIRST);
        pair.a.unmount(volume, FIRST);
        pair.a.demote(volume, FIRST);
        sh("rm -r " + pair.a.mirror.records());
        pair.a.restartAgent();

        pair.a.mirror.recover(GROUP, volume, call());
        pair.a.mirror.destroy(GROUP, volume, call());

        assertMountsByHand();
    }

    @Test
    void aDiskThatIsInUseIsRefused() throws Exception {
        fill("ext4");
        Path fstab = Files.writeString(
                dir.resolve("fstab"), "UUID=" + sh("blkid -p -o value -s UUID old.img") + " /x ext4 rw\n");
        assertRefused(image, "mounted at boot", "fstab:1");
        Files.delete(fstab);
        try (RandomAccessFile open = new RandomAccessFile(image.toFile(), "r")) {
            assertThat(open.length()).isPositive();
            assertRefused(
                    image, "is open in", String.valueOf(ProcessHandle.current().pid()));
        }
        Path device = attach("");
        assertRefused(image, "attached to " + device);
        sh("mount " + device + " hand");
        try {
            assertRefused(device, "umount " + dir.resolve("hand"));
        } finally {
            sh("umount hand");
        }
        assertThat(inspect(device).bytes()).isEqualTo(96 << 20);
        assertRefused(attach("--read-only"), "read-only");
    }

    @Test
    void unsuitableContentIsRefused() throws Exception {
        assertRefused(dir.resolve("typo"), "does not exist");
        assertRefused(dir, "neither a block device nor a regular file");
        assertRefused(image, "no recognizable file system", "replace --keep-data with --wipe");
        sh("mkswap old.img");
        assertRefused(image, "holds swap", "expected ext4");
        sh("truncate -s 256M one two");
        mkfs("btrfs -d single -m single", dir.resolve("one"), dir.resolve("two"));
        assertRefused(dir.resolve("one"), "one of 2 devices");
        sh("mkfs.ext4 -qF old.img; truncate -s 64M old.img");
        assertRefused(image, "cannot read the file system");
    }

    @Test
    void aPartitionTableIsRefusedWithThePartitionToUse() throws Exception {
        ByteBuffer table = ByteBuffer.allocate(512).order(ByteOrder.LITTLE_ENDIAN);
        table.put(450, (byte) 0x83).putInt(454, 2048).putInt(458, 131072).putShort(510, (short) 0xAA55);
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
            file.write(table.array());
        }
        assertRefused(image, "dos partition table", "partition 1", "losetup");
        Path device = attach("--partscan");
        sh("partx --update " + device);
        assertRefused(device, "dos partition table", device + "p1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPoolIsRenamedAndItsDatasetsAreMountedBelowTheVolume(boolean onDevice) throws Exception {
        PoolImport onA = pair.a.withZfs();
        PoolImport onB = pair.b.withZfs();
        Path device = onDevice ? attach("") : image;
        zfs("""
                zpool create -R $PWD/hand -m /old old %s
                zfs create old/plain
                zfs create -o mountpoint=/old/people/home old/home
                zfs create -o mountpoint=/var/www old/web
                zfs create -o mountpoint=legacy old/manual
                for each in old old/plain old/people/home var/www; do cp letter hand/$each; done
                """.formatted(device));
        assertRefused(device, "is imported", "zpool export old");
        zfs("until zpool export old; do :; done");
        assertThat(inspect(device).pool()).contains(new ExistingData.Pool("old", onDevice));

        Volume volume = keep(device);
        pair.a.promote(volume, FIRST);
        assertThat(existing().preparePool(GROUP, volume, FIRST, call()))
                .containsExactlyInAnyOrder(
                        "Dataset old/home has moved from /old/people/home to directory people/home of the volume.",
                        "Dataset old/web has moved from /var/www to directory var/www of the volume.",
                        "Dataset old/manual is not mounted, because its mountpoint is legacy.");
        assertThat(existing().preparePool(GROUP, volume, FIRST, call()))
                .as("repeated")
                .hasSize(1);
        pair.b.mirror.create(GROUP, volume, call());
        pair.mirror(pair.a, pair.b, volume, FIRST);
        assertServes(pair.a, onA, volume, FIRST);
        assertThatThrownBy(() -> existing().preparePool(GROUP, volume, claim(1, "c"), call()))
                .hasMessageContaining("another group");
        pair.a.demote(volume, FIRST);
        pair.b.promote(volume, SECOND);
        assertServes(pair.b, onB, volume, SECOND);

        pair.a.mirror.destroy(GROUP, volume, call());
        assertThatThrownBy(() -> existing().inspect("g2", "v1", device, FIRST, call()))
                .hasMessageContainingAll("pool g1.v1", "another group");
        zfs("mkdir only; ln -s %s only/disk; zpool import -d $PWD/only -R $PWD/hand g1.v1".formatted(device));
        assertLetterIn(dir.resolve("hand/v1/var/www"));
        assertThat(pair.a.zfs().get("sfo:old-mountpoint", "g1.v1/web", call())).isEqualTo("/var/www");
        zfs("until zpool export g1.v1; do :; done");
    }

    private void assertServes(MirrorPair.Appliance appliance, PoolImport pools, Volume volume, Claim claim)
            throws Exception {
        Path point = dir.resolve(appliance.name).resolve("mounts/v1");
        Path disk = appliance.mirror.disk(GROUP, "v1");
        ImportedPool pool = new ImportedPool(GROUP, volume, point.toString(), claim);
        Facts before = pools.inspect(pool, call());
        List<Path> loops = new ArrayList<>();
        try {
            pools.apply(pool, call());
            assertThat(holds(pools, pool)).isTrue();
            List.of("", "plain", "people/home", "var/www").forEach(each -> assertLetterIn(point.resolve(each)));
            loops.addAll(LoopDevices.over(disk));
        } finally {
            pools.revert(pool, before, call());
        }
        assertThat(loops).hasSize(volume.backing().containsValue(image.toString()) ? 0 : 1);
        assertThat(LoopDevices.over(disk)).isEmpty();
    }

    @Test
    void aPoolOnSeveralDevicesOrInUseElsewhereIsRefused() throws Exception {
        pair.a.withZfs();
        zfs("""
                truncate -s 64M m1 m2 s1 s2
                zpool create -m none paired mirror $PWD/m1 $PWD/m2
                zpool create -m none striped $PWD/s1 $PWD/s2
                zpool create -m none elsewhere $PWD/old.img
                cp old.img copy.img
                for pool in paired striped elsewhere; do zpool export $pool; done
                """);
        assertRefused(dir.resolve("m1"), "pool paired", "several devices");
        assertRefused(dir.resolve("s2"), "pool striped", "several devices");
        assertRefused(dir.resolve("copy.img"), "was not exported");
    }
}
