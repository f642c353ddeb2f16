package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Native;
import sfo.ops.volume.guard.ChangeDetector;
import sfo.ops.volume.guard.Trust;
import sfo.ops.volume.qemu.commands.BackingProtection;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;
import sfo.testing.Invariants;

/** Tests that writes made directly to a backing, bypassing the mirror, are prevented or detected. */
@HostTest
class BackingProtectionTest extends Sandbox {
    private static final Claim CLAIM = claim(1, "a");

    private final MirrorPair pair = new MirrorPair(this);
    private Volume volume = MirrorPair.volume(FileSystem.EXT4);
    private String replica = pair.image("b").toString();

    @BeforeEach
    void createMountPoint() throws Exception {
        sh("mkdir look");
    }

    @Test
    void deviceIsBusyUntilItsVolumeIsDestroyed() throws Exception {
        serveOnDevice(FileSystem.EXT4);
        pair.b.mirror.close();
        pair.b.killDaemons(volume);
        for (String command : List.of("mount -o ro $0 look", "mkfs.ext4 -F $0", "wipefs --all $0")) {
            assertThatThrownBy(() -> sh(command, replica)).hasCauseInstanceOf(HostException.class);
        }
        pair.b.restartAgent();
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.LOST);
        assertThat(pair.b.side().find(ChangeDetector.class).trust()).isEqualTo(Trust.UNCHANGED);

        Claim next = claim(2, "b");
        pair.b.promote(volume, next);
        assertThat(isBusy()).isTrue();
        pair.b.demote(volume, next);
        assertThat(isBusy()).isTrue();
        pair.b.mirror.destroy(GROUP, volume, call());
        assertThat(isBusy()).isFalse();
    }

    @Test
    void daemonOfAnEarlierReleaseIsAdopted() throws Exception {
        serveOnDevice(FileSystem.EXT4);
        pair.b.mirror.close();
        protection().end(call());
        pair.b.restartAgent();

        until(() -> pair.b.side().find(ChangeDetector.class).isWatching());
        assertThat(isBusy()).isTrue();
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(pair.b.side().find(ChangeDetector.class).trust()).isEqualTo(Trust.UNCHANGED);
    }

    @Test
    void writeThatIgnoresTheLockIsRepaired() throws Exception {
        serveOnDevice(FileSystem.EXT4);
        sh("echo stray | dd of=$0 bs=1M seek=50 conv=fsync", replica);
        assertChangedAndRepaired();
    }

    @Test
    void fileThatWasMountedWhileTheAgentWasStoppedIsRepaired() throws Exception {
        pair.serve(volume, CLAIM);
        pair.b.mirror.close();
        sh("mount $0 look; cp /bin/sh look; umount look", replica);
        pair.b.restartAgent();
        assertChangedAndRepaired();
    }

    @Test
    void fileIsNotResyncedWhileItIsMounted() throws Exception {
        pair.serve(volume, CLAIM);
        sh("mount $0 look", replica);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.OUTDATED);
        assertThat(findings(pair.b)).contains("BACKING-UNUSABLE BLOCKS");
        assertThatThrownBy(this::relink).isInstanceOf(HostException.class);
        sh("umount look");
        assertChangedAndRepaired();
    }

    @Test
    void readingExtendingAndGrowingAreNoChanges() throws Exception {
        pair.serve(volume, CLAIM);
        sh("cp $0 copy; mount -o ro,noload $0 look; umount look; truncate -s +1M $0", replica);
        pair.b.mirror.growth(GROUP, volume).prepare(GROUP, volume.withBytes(volume.bytes() + (8 << 20)), 0, call());
        writeRandom(pair.a.point().resolve("file"), 1);
        pair.b.killDaemons(volume);

        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.LOST);
        assertThat(pair.b.side().find(ChangeDetector.class).trust()).isEqualTo(Trust.UNCHANGED);
    }

    /**
     * Simulates a rescue system by writing to the disk's image, which bypasses this kernel's I/O counters for the
     * device.
     */
    @ParameterizedTest
    @EnumSource(names = {"EXT4", "XFS", "BTRFS"})
    void journalReplayInARescueSystemIsRepaired(FileSystem type) throws Exception {
        serveOnDevice(type);
        writeRandom(pair.a.point().resolve("file"), 1);
        shutDownReplica();
        // Unmount the primary first, because XFS and btrfs refuse a second mount of the same UUID.
        pair.a.unmount(volume, CLAIM);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.LOST);

        sh(
                "rescue=$(losetup --find --show disk); trap 'losetup --detach $rescue' EXIT; mount -o ro $rescue look; umount look");
        assertChangedAndRepaired();
    }

    @Test
    void poolImportInARescueSystemIsRepaired() throws Exception {
        pair.a.withZfs();
        useDevice(FileSystem.ZFS);
        pair.a.mirror.create(GROUP, volume, call());
        pair.b.withZfs();
        pair.b.mirror.create(GROUP, volume, call());
        pair.a.promote(volume, CLAIM);
        pair.a.mirror.format(GROUP, volume, call());
        pair.mirror(pair.a, pair.b, volume, CLAIM);
        shutDownReplica();
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.LOST);

        run(pair.b.zfsDaemon().within(), "zpool", "import", "-f", "-d", dir, "-R", dir + "/look", volume.pool(GROUP));
        pair.b.zfs().needFree(call(), "zpool", "export", volume.pool(GROUP));
        assertChangedAndRepaired();
    }

    @Test
    void replicaStaysCurrentAfterAPowerCutButIsCompared() throws Exception {
        serveOnDevice(FileSystem.EXT4);
        pair.a.mirror.disconnect(GROUP, volume, call());
        pair.b.cutPower(volume);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.LOST);
        assertThat(findings(pair.b)).isEmpty();
        assertThat(isBusy()).isTrue();

        sh("echo stray | dd of=disk bs=1M seek=50 conv=notrunc");
        assertRepaired();
    }

    @Test
    void changedPrimaryIsReportedUntilItIsCompared() throws Exception {
        pair.serve(volume, CLAIM);
        sh("echo stray | dd of=" + pair.image("a") + " bs=1M seek=50 conv=notrunc");
        until(() -> findings(pair.a).equals(List.of("BACKING-CHANGED WARNS")));
        relink();
        assertThat(findings(pair.a)).containsExactly("BACKING-CHANGED WARNS");

        pair.a.mirror.disconnect(GROUP, volume, call());
        pair.a.mirror.distrust(GROUP, volume, call());
        assertRepaired();
        assertThat(findings(pair.a)).isEmpty();
    }

    private void useDevice(FileSystem type) {
        replica = loopDevice("disk", MirrorPair.volume(type).bytes());
        volume = MirrorPair.volume(type).on(Map.of("b", replica));
    }

    private void serveOnDevice(FileSystem type) throws Exception {
        useDevice(type);
        pair.serve(volume, CLAIM);
    }

    private void shutDownReplica() throws Exception {
        pair.a.mirror.disconnect(GROUP, volume, call());
        VolumeParts.locked(pair.b.mirror, GROUP, volume.name(), side -> side.core.end(call()));
    }

    private void assertChangedAndRepaired() throws Exception {
        pair.b.await(volume, Sync.OUTDATED);
        Invariants.holdsWithin(
                Duration.ofSeconds(30),
                "only the change is reported",
                () -> findings(pair.b).equals(List.of("BACKING-CHANGED LOSSY")));
        assertRepaired();
    }

    private void assertRepaired() throws Exception {
        relink();
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(findings(pair.b)).isEmpty();
        if (!volume.hasPool()) {
            pair.a.unmount(volume, CLAIM);
        }
        Path image = replica.startsWith("/dev/") ? dir.resolve("disk") : Path.of(replica);
        assertThat(Files.mismatch(pair.image("a"), image)).isEqualTo(-1);
    }

    private void relink() throws Exception {
        pair.a.mirror.disconnect(GROUP, volume, call());
        pair.b.mirror.closeTarget(GROUP, volume, false, call());
        pair.mirror(pair.a, pair.b, volume, CLAIM);
    }

    private List<String> findings(MirrorPair.Appliance appliance) throws HostException {
        return appliance.mirror.findings(GROUP, volume, call()).stream()
                .map(reason -> reason.code() + " " + reason.weight())
                .toList();
    }

    private BackingProtection protection() {
        return pair.b.side().protection;
    }

    private boolean isBusy() throws Exception {
        return Native.isUsed(Path.of(replica));
    }
}
