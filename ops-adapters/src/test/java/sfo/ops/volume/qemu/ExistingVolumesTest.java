package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.call;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.HostException;
import sfo.ops.exec.Tools;
import sfo.ops.volume.ExistingVolumes;
import sfo.ops.volume.ZfsDaemon;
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

/** Real file systems and pools become volumes of the built-in mirror, and keep their data whatever happens. */
@Timeout(240)
@ResourceLock("mounts")
@HostTest
@LongTest
class ExistingVolumesTest {
    private static final Claim FIRST = claim(1, "a");
    private static final Claim SECOND = claim(2, "b");

    private MirrorRig rig;
    private Path image;

    @BeforeEach
    void start() throws Exception {
        rig = new MirrorRig();
        image = rig.folder.resolve("old.img");
        shell("mkdir hand; head -c 1M /dev/urandom >letter; truncate -s 96M old.img");
    }

    @AfterEach
    void end() throws Exception {
        if (rig != null) {
            rig.end();
        }
    }

    private String shell(String script) throws HostException {
        return rig.exec
                .need(call(), "sh", "-ec", "cd " + rig.folder + "; " + script)
                .strip();
    }

    private void zfs(String script) throws HostException {
        rig.a.zfs().need(call(), "sh", "-ec", "cd " + rig.folder + "; " + script);
    }

    private void fill(String type) throws HostException {
        int mebibytes = Map.of("xfs", 300, "btrfs", 128).getOrDefault(type, 96);
        shell("truncate -s %dM old.img; mkfs.%s -q old.img; mount old.img hand; cp letter hand; umount hand"
                .formatted(mebibytes, type));
    }

    private Path attach(String options) throws HostException {
        Path device = Path.of(shell("losetup --find --show " + options + " old.img"));
        rig.atEnd(() -> shell("losetup --detach " + device));
        return device;
    }

    private ExistingVolumes existing() {
        return new QemuExistingVolumes(rig.a.mirror, rig.a.zfs(), rig.folder.resolve("fstab"));
    }

    private ExistingData inspect(Path device) throws HostException {
        return existing().inspect(GROUP, "v1", device, FIRST, call());
    }

    private Volume keep(Path device) throws HostException {
        ExistingData data = inspect(device);
        Volume volume = new Volume(
                "v1",
                data.bytes(),
                data.fileSystem(),
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                MirrorRig.PORT,
                Map.of("a", device.toString(), "b", ""));
        existing().keep(GROUP, volume, FIRST, call());
        return volume;
    }

    private void assertRefused(Path device, String... message) {
        assertThatThrownBy(() -> inspect(device)).hasMessageContainingAll(message);
        assertThat(rig.a.mirror.records().resolve(GROUP)).doesNotExist();
    }

    private void assertLetterIn(Path directory) {
        assertThat(directory.resolve("letter")).hasSameBinaryContentAs(rig.folder.resolve("letter"));
    }

    private void assertMountsByHand() throws HostException {
        shell("mount old.img hand; trap 'umount hand' EXIT; cmp letter hand/letter");
    }

    @ParameterizedTest
    @EnumSource(names = {"EXT4", "XFS", "BTRFS"})
    void aFileSystemReachesTheReplicaAndOutlivesTheVolume(FileSystem type) throws Exception {
        fill(type.name().toLowerCase(Locale.ROOT));
        String before = shell("cksum old.img");
        Volume volume = keep(image);
        assertThat(volume.fileSystem()).isEqualTo(type);
        assertThat(volume.bytes()).isEqualTo(Files.size(image));
        assertThat(shell("cksum old.img")).isEqualTo(before);

        rig.b.mirror.create(GROUP, volume, call());
        rig.a.promote(volume, FIRST);
        rig.a.mount(volume, FIRST);
        rig.mirror(rig.a, rig.b, volume, FIRST);
        rig.a.unmount(volume, FIRST);
        rig.a.demote(volume, FIRST);
        rig.b.promote(volume, SECOND);
        rig.b.mount(volume, SECOND);
        assertLetterIn(rig.b.point());

        rig.a.restartAgent();
        rig.a.mirror.destroy(GROUP, volume, call());
        assertThatThrownBy(() -> existing().inspect("g2", "v1", image, claim(1, "c"), call()))
                .hasMessageContainingAll("another group", ".sfo/claim");
        rig.b.unmount(volume, SECOND); // XFS and btrfs refuse a second mount of one UUID
        assertMountsByHand();
    }

    @Test
    void anInterruptedCreationNeitherFormatsNorDeletesAndCanBeRepeated() throws Exception {
        fill("ext4");
        Volume volume = keep(image);
        assertThat(rig.a.state(volume).sync())
                .as("a peer needs consent to overwrite it")
                .isEqualTo(Sync.SOLO);
        assertThatThrownBy(() -> existing().inspect("g2", "x", image, FIRST, call()))
                .hasMessageContaining("backing storage of volume g1/v1");
        rig.a.promote(volume, FIRST);
        rig.a.restartAgent();
        assertThat(keep(image)).isEqualTo(volume);

        rig.a.cutPower(volume);
        rig.a.mirror.wipeBacking(GROUP, volume, call());
        rig.a.mirror.create(GROUP, volume, call());
        assertThat(keep(image)).isEqualTo(volume);
        rig.a.promote(volume, FIRST);
        assertThatThrownBy(() -> rig.a.mirror.format(GROUP, volume, call())).hasMessageContaining("never formatted");
        rig.a.demote(volume, FIRST);
        existing().abandon(GROUP, volume, call());

        assertThat(rig.a.mirror.records().resolve(GROUP)).isEmptyDirectory();
        assertMountsByHand();
    }

    @Test
    void aFileIsNotDeletedAfterItsRecordsWereLost() throws Exception {
        fill("ext4");
        Volume volume = keep(image);
        rig.a.promote(volume, FIRST);
        rig.a.mount(volume, FIRST);
        rig.a.unmount(volume, FIRST);
        rig.a.demote(volume, FIRST);
        shell("rm -r " + rig.a.mirror.records());
        rig.a.restartAgent();

        rig.a.mirror.recover(GROUP, volume, call());
        rig.a.mirror.destroy(GROUP, volume, call());

        assertMountsByHand();
    }

    @Test
    void aDiskThatIsInUseIsRefused() throws Exception {
        fill("ext4");
        Path fstab = Files.writeString(
                rig.folder.resolve("fstab"), "UUID=" + shell("blkid -p -o value -s UUID old.img") + " /x ext4 rw\n");
        assertRefused(image, "mounted at boot", "fstab:1");
        Files.delete(fstab);
        try (RandomAccessFile open = new RandomAccessFile(image.toFile(), "r")) {
            assertThat(open.length()).isPositive();
            assertRefused(
                    image, "is open in", String.valueOf(ProcessHandle.current().pid()));
        }
        Path device = attach("");
        assertRefused(image, "attached to " + device);
        shell("mount " + device + " hand");
        try {
            assertRefused(device, "umount " + rig.folder.resolve("hand"));
        } finally {
            shell("umount hand");
        }
        assertThat(inspect(device).bytes()).isEqualTo(96 << 20);
        assertRefused(attach("--read-only"), "read-only");
    }

    @Test
    void unsuitableContentIsRefused() throws Exception {
        assertRefused(rig.folder.resolve("typo"), "does not exist");
        assertRefused(rig.folder, "neither a block device nor a regular file");
        assertRefused(image, "no recognizable file system", "omit --keep-data");
        shell("mkswap old.img");
        assertRefused(image, "holds swap", "expected ext4");
        shell("truncate -s 256M one two; mkfs.btrfs -q -d single -m single one two");
        assertRefused(rig.folder.resolve("one"), "one of 2 devices");
        shell("mkfs.ext4 -qF old.img; truncate -s 64M old.img");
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
        shell("partx --update " + device);
        assertRefused(device, "dos partition table", device + "p1");
    }

    private PoolImport withZfs() throws Exception {
        assumeTrue(Tools.lacks(ZfsDaemon.NEEDS, true).isEmpty(), "skipped: this host lacks zfs-fuse");
        return rig.a.withZfs();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPoolIsRenamedAndItsDatasetsAreMountedBelowTheVolume(boolean onDevice) throws Exception {
        PoolImport onA = withZfs();
        PoolImport onB = rig.b.withZfs();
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
        rig.a.promote(volume, FIRST);
        assertThat(existing().preparePool(GROUP, volume, FIRST, call()))
                .containsExactlyInAnyOrder(
                        "Dataset old/home has moved from /old/people/home to directory people/home of the volume.",
                        "Dataset old/web has moved from /var/www to directory var/www of the volume.",
                        "Dataset old/manual is not mounted, because its mountpoint is legacy.");
        assertThat(existing().preparePool(GROUP, volume, FIRST, call()))
                .as("repeated")
                .hasSize(1);
        rig.b.mirror.create(GROUP, volume, call());
        rig.mirror(rig.a, rig.b, volume, FIRST);
        assertServes(rig.a, onA, volume, FIRST);
        assertThatThrownBy(() -> existing().preparePool(GROUP, volume, claim(1, "c"), call()))
                .hasMessageContaining("another group");
        rig.a.demote(volume, FIRST);
        rig.b.promote(volume, SECOND);
        assertServes(rig.b, onB, volume, SECOND);

        rig.a.mirror.destroy(GROUP, volume, call());
        assertThatThrownBy(() -> existing().inspect("g2", "v1", device, FIRST, call()))
                .hasMessageContainingAll("pool g1.v1", "another group");
        zfs("mkdir only; ln -s %s only/disk; zpool import -d $PWD/only -R $PWD/hand g1.v1".formatted(device));
        assertLetterIn(rig.folder.resolve("hand/v1/var/www"));
        assertThat(rig.a.zfs().get("sfo:old-mountpoint", "g1.v1/web", call())).isEqualTo("/var/www");
        zfs("until zpool export g1.v1; do :; done");
    }

    private void assertServes(MirrorRig.Appliance appliance, PoolImport pools, Volume volume, Claim claim)
            throws Exception {
        Path point = rig.folder.resolve(appliance.name).resolve("mounts/v1");
        Path disk = appliance.mirror.disk(GROUP, "v1");
        ImportedPool pool = new ImportedPool(GROUP, volume, point.toString(), claim);
        Facts before = pools.inspect(pool, call());
        List<Path> loops = new ArrayList<>();
        try {
            pools.apply(pool, call());
            assertThat(pools.holds(pool, pools.inspect(pool, call()))).isTrue();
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
        withZfs();
        zfs("""
                truncate -s 64M m1 m2 s1 s2
                zpool create -m none paired mirror $PWD/m1 $PWD/m2
                zpool create -m none striped $PWD/s1 $PWD/s2
                zpool create -m none elsewhere $PWD/old.img
                cp old.img copy.img
                for pool in paired striped elsewhere; do zpool export $pool; done
                """);
        assertRefused(rig.folder.resolve("m1"), "pool paired", "several devices");
        assertRefused(rig.folder.resolve("s2"), "pool striped", "several devices");
        assertRefused(rig.folder.resolve("copy.img"), "was not exported");
    }
}
