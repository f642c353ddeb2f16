package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.call;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.ops.api.HostException;
import sfo.ops.exec.Native;
import sfo.ops.volume.guard.Trust;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;

/** Nothing but the mirror writes to a backing unnoticed. */
@HostTest
@Timeout(120)
@ResourceLock("mounts")
class BackingProtectionTest {
    private static final Claim CLAIM = MirrorRig.claim(1, "a");

    private final MirrorRig rig;
    private Volume volume;
    private String replica;

    BackingProtectionTest() throws Exception {
        rig = new MirrorRig();
        volume = rig.a.volume(FileSystem.EXT4);
        replica = rig.image("b").toString();
        shell("mkdir look");
    }

    @AfterEach
    void end() throws Exception {
        rig.exec.run(call(), "umount", rig.folder.resolve("look").toString());
        if (replica.startsWith("/dev/")) {
            shell("losetup --detach $replica"); // takes effect when the rig has closed it
        }
        rig.end();
    }

    @Test
    void deviceIsBusyUntilItsVolumeIsDestroyed() throws Exception {
        serveOnDevice(FileSystem.EXT4);
        rig.b.mirror.close();
        rig.b.killDaemons(volume);
        for (String command : List.of("mount -o ro $replica look", "mkfs.ext4 -F $replica", "wipefs --all $replica")) {
            assertThatThrownBy(() -> shell(command)).isInstanceOf(HostException.class);
        }
        rig.b.restartAgent();
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.LOST);
        assertThat(protection().changes.trust()).isEqualTo(Trust.UNCHANGED);

        Claim next = MirrorRig.claim(2, "b");
        rig.b.promote(volume, next);
        assertThat(isBusy()).isTrue();
        rig.b.demote(volume, next);
        assertThat(isBusy()).isTrue();
        rig.b.mirror.destroy(GROUP, volume, call());
        assertThat(isBusy()).isFalse();
    }

    @Test
    void daemonOfAnEarlierReleaseIsAdopted() throws Exception {
        serveOnDevice(FileSystem.EXT4);
        rig.b.mirror.close();
        protection().end(call());
        rig.b.restartAgent();

        await().until(() -> protection().changes.isWatching());
        assertThat(isBusy()).isTrue();
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(protection().changes.trust()).isEqualTo(Trust.UNCHANGED);
    }

    @Test
    void writeThatIgnoresTheLockIsRepaired() throws Exception {
        serveOnDevice(FileSystem.EXT4);
        shell("echo stray | dd of=$replica bs=1M seek=200 conv=fsync");
        assertChangedAndRepaired();
    }

    @Test
    void fileThatWasMountedWhileTheAgentWasStoppedIsRepaired() throws Exception {
        rig.serving(volume, CLAIM);
        rig.b.mirror.close();
        shell("mount $replica look; cp /bin/sh look; umount look");
        rig.b.restartAgent();
        assertChangedAndRepaired();
    }

    @Test
    void fileIsNotResyncedWhileItIsMounted() throws Exception {
        rig.serving(volume, CLAIM);
        shell("mount $replica look");
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.OUTDATED);
        assertThat(findings(rig.b)).contains("BACKING-UNUSABLE BLOCKS");
        assertThatThrownBy(this::relink).isInstanceOf(HostException.class);
        shell("umount look");
        assertChangedAndRepaired();
    }

    @Test
    void readingExtendingAndGrowingAreNoChanges() throws Exception {
        rig.serving(volume, CLAIM);
        shell("cp $replica copy; mount -o ro,noload $replica look; umount look; truncate -s +1M $replica");
        new QemuGrowth(rig.b.mirror).prepare(GROUP, volume.withBytes(volume.bytes() + (8 << 20)), 0, call());
        MirrorRig.write(rig.a.point().resolve("file"), 1);
        rig.b.killDaemons(volume);

        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.LOST);
        assertThat(protection().changes.trust()).isEqualTo(Trust.UNCHANGED);
    }

    /** The disk's image stands for a rescue system: this kernel's counters of the device see nothing. */
    @ParameterizedTest
    @EnumSource(names = {"EXT4", "XFS", "BTRFS"})
    void journalReplayInARescueSystemIsRepaired(FileSystem type) throws Exception {
        serveOnDevice(type);
        MirrorRig.write(rig.a.point().resolve("file"), 1);
        shutDownReplica();
        rig.a.unmount(volume, CLAIM); // XFS and btrfs do not mount one UUID twice.
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.LOST);

        shell(
                "rescue=$(losetup --find --show disk); trap 'losetup --detach $rescue' EXIT; mount -o ro $rescue look; umount look");
        assertChangedAndRepaired();
    }

    @Test
    void poolImportInARescueSystemIsRepaired() throws Exception {
        rig.a.withZfs();
        useDevice(FileSystem.ZFS);
        rig.a.mirror.create(GROUP, volume, call());
        rig.b.withZfs();
        rig.b.mirror.create(GROUP, volume, call());
        rig.a.promote(volume, CLAIM);
        rig.a.mirror.format(GROUP, volume, call());
        rig.mirror(rig.a, rig.b, volume, CLAIM);
        shutDownReplica();
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.LOST);

        rig.b
                .zfs()
                .needFree(
                        call(),
                        "zpool",
                        "import",
                        "-f",
                        "-d",
                        rig.folder.toString(),
                        "-R",
                        rig.folder + "/look",
                        volume.pool(GROUP));
        rig.b.zfs().needFree(call(), "zpool", "export", volume.pool(GROUP));
        assertChangedAndRepaired();
    }

    @Test
    void replicaStaysCurrentAfterAPowerCutButIsCompared() throws Exception {
        serveOnDevice(FileSystem.EXT4);
        rig.a.mirror.disconnect(GROUP, volume, call());
        rig.b.cutPower(volume);
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.LOST);
        assertThat(findings(rig.b)).isEmpty();
        assertThat(isBusy()).isTrue();

        shell("echo stray | dd of=disk bs=1M seek=200 conv=notrunc");
        assertRepaired();
    }

    @Test
    void changedPrimaryIsReportedUntilItIsCompared() throws Exception {
        rig.serving(volume, CLAIM);
        shell("echo stray | dd of=" + rig.image("a") + " bs=1M seek=200 conv=notrunc");
        await().until(() -> findings(rig.a).equals(List.of("BACKING-CHANGED WARNS")));
        relink();
        assertThat(findings(rig.a)).containsExactly("BACKING-CHANGED WARNS");

        rig.a.mirror.disconnect(GROUP, volume, call());
        rig.a.mirror.distrust(GROUP, volume, call());
        assertRepaired();
        assertThat(findings(rig.a)).isEmpty();
    }

    private void useDevice(FileSystem type) throws Exception {
        replica = shell("truncate -s " + MirrorRig.BYTES + " disk; losetup --find --show disk");
        volume = MirrorRig.volume(type, Volume.Mode.SYNCHRONOUS, Volume.LinkLoss.SOLO, Map.of("b", replica));
    }

    private void serveOnDevice(FileSystem type) throws Exception {
        useDevice(type);
        rig.serving(volume, CLAIM);
    }

    private void shutDownReplica() throws Exception {
        rig.a.mirror.disconnect(GROUP, volume, call());
        rig.b.mirror.with(GROUP, volume.name(), side -> side.coreDaemon.end(call()));
    }

    private void assertChangedAndRepaired() throws Exception {
        rig.b.await(volume, Sync.OUTDATED);
        await().untilAsserted(() -> assertThat(findings(rig.b)).containsExactly("BACKING-CHANGED LOSSY"));
        assertRepaired();
    }

    private void assertRepaired() throws Exception {
        relink();
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(findings(rig.b)).isEmpty();
        if (!volume.hasPool()) {
            rig.a.unmount(volume, CLAIM);
        }
        Path image = replica.startsWith("/dev/") ? rig.folder.resolve("disk") : Path.of(replica);
        assertThat(Files.mismatch(rig.image("a"), image)).isEqualTo(-1);
    }

    private void relink() throws Exception {
        rig.a.mirror.disconnect(GROUP, volume, call());
        rig.b.mirror.closeTarget(GROUP, volume, false, call());
        rig.mirror(rig.a, rig.b, volume, CLAIM);
    }

    private List<String> findings(MirrorRig.Appliance appliance) throws HostException {
        return appliance.mirror.findings(GROUP, volume, call()).stream()
                .map(reason -> reason.code() + " " + reason.weight())
                .toList();
    }

    private BackingProtection protection() {
        return rig.b.mirror.side(GROUP, volume.name()).protection;
    }

    private boolean isBusy() throws Exception {
        return Native.isUsed(Path.of(replica));
    }

    private String shell(String script) throws HostException {
        return rig.exec
                .need(call(), "sh", "-ec", "cd $0; replica=$1; " + script, rig.folder.toString(), replica)
                .strip();
    }
}
