package sfo.ops.volume.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.api.Adapter;
import sfo.ops.api.CommandsContract;
import sfo.ops.exec.Native;
import sfo.ops.volume.fs.FileSystemMount;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.MountedVolume;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.HostTest;

/** Appliances a and b share one disk. Each appliance decides locally whether it may mount the disk. */
@HostTest
class SharedDiskTest extends CommandsContract<PrimaryVolume> {
    private Path device;
    private Volume volume;
    private SharedDisk a;
    private SharedDisk b;

    /** A volume on a disk that a and b share. */
    static Volume on(Path disk) {
        return Samples.volume(
                "disk", 32 << 20, FileSystem.EXT4, Map.of("a", Volume.SHARED + disk, "b", Volume.SHARED + disk));
    }

    @BeforeEach
    void start() throws Exception {
        device = dir.resolve("device");
        sparseFile(device, 32 << 20);
        Path link = Files.createSymbolicLink(dir.resolve("by-id"), device);
        volume = on(link);
        a = new SharedDisk(dir.resolve("a"), "10.0.0.1", exec);
        b = new SharedDisk(dir.resolve("b"), "10.0.0.2", exec);
        a.create(GROUP, volume, call());
        b.create(GROUP, volume, call());
        run("mkfs.ext4", "-q", device);
    }

    @Override
    protected Adapter<PrimaryVolume> adapter() {
        return b.primary();
    }

    @Override
    protected PrimaryVolume resource() {
        return new PrimaryVolume(GROUP, volume, "b", claim(2, "b"));
    }

    /**
     * An apply is a single write, so it cannot be left half done. Simulates an earlier operation under another claim
     * instead.
     */
    @Override
    protected void halfApply() throws Exception {
        adapter().apply(new PrimaryVolume(GROUP, volume, "b", claim(1, "b")), call());
    }

    /** Simulates a reboot. */
    @Override
    protected void takeAway() throws Exception {
        RecordFile file = new RecordFile(GROUP, "disk", dir.resolve("b").resolve(GROUP));
        MirrorRecord last = file.need();
        file.save(last.was(last.role(), last.sync(), last.since(), "an earlier boot"));
        b = new SharedDisk(dir.resolve("b"), "10.0.0.2", exec);
    }

    /** Uses a partition in place of a real disk, because the agent does not lock a whole loop device. */
    @Test
    void diskIsBusyOnAStandbyUntilItIsPromoted() throws Exception {
        String loop = sh("truncate -s 40M lun; losetup --find --show --partscan lun");
        Path disk = Path.of(loop + "p1");
        SharedDisk standby = new SharedDisk(dir.resolve("standby"), "10.0.0.2", exec);
        Volume shared = on(disk);
        run("addpart", loop, "1", "2048", "65536");
        run("mkfs.ext4", "-q", disk);
        standby.create(GROUP, shared, call());
        standby.openTarget(GROUP, shared, claim(1, "a"), false, call());
        standby.state(GROUP, shared, call());
        assertThat(Native.isUsed(disk)).isTrue();

        standby.apply(new PrimaryVolume(GROUP, shared, "b", claim(2, "b")), call());
        standby.state(GROUP, shared, call());
        assertThat(Native.isUsed(disk)).isFalse();
    }

    private MirrorState state(SharedDisk of) throws Exception {
        return of.state(GROUP, volume, call());
    }

    private static void assertIs(MirrorState state, Role role, Sync sync) {
        assertThat(state.role()).isEqualTo(role);
        assertThat(state.sync()).isEqualTo(sync);
    }

    @Test
    void bothAppliancesTrackTheirRolesWithoutAResync() throws Exception {
        PrimaryVolume mine = new PrimaryVolume(GROUP, volume, "a", claim(1, "a"));
        Facts before = a.inspect(mine, call());
        a.apply(mine, call());
        a.format(GROUP, volume, call());
        b.targetSynced(GROUP, volume, claim(1, "a"), state(a).link(), call());
        assertIs(state(a), Role.PRIMARY, Sync.REPLICATING);
        assertIs(state(b), Role.SECONDARY, Sync.REPLICATING);
        assertThat(state(b).link()).isEqualTo(state(a).link());

        assertThatThrownBy(() -> a.openTarget(GROUP, volume, claim(2, "b"), true, call()))
                .hasMessageContaining("release it first");
        a.revert(mine, before.with("served", "yes"), call());
        assertIs(state(a), Role.IDLE, Sync.CLEAN);
        a.openTarget(GROUP, volume, claim(2, "b"), true, call());
        b.apply(resource(), call());
        assertIs(state(b), Role.PRIMARY, Sync.REPLICATING);
        assertThatThrownBy(() -> a.apply(mine, call())).hasMessageContaining("lower claim 1-a");
        assertThatThrownBy(() -> b.destroy(GROUP, volume, call())).hasMessageContaining("is primary on this appliance");
        a.destroy(GROUP, volume, call());
        assertThat(device).exists();
    }

    @Test
    void formatRefusesDataWithoutASignature() throws Exception {
        writeRandom(device, 32);
        String before = run("cksum", device);

        assertThatThrownBy(() -> a.format(GROUP, volume, call()))
                .hasMessageContainingAll("data without a known signature at 0 MiB", "blkdiscard --zeroout");
        assertThat(run("cksum", device)).isEqualTo(before);
    }

    @Test
    void formatKeepsAnExistingFileSystem() throws Exception {
        sh("truncate -s 0 $0; truncate -s 32M $0", device);
        a.format(GROUP, volume, call());
        Adapter<MountedVolume> mounts = new FileSystemMount(exec, (group, on) -> SharedDisk.device(on));
        MountedVolume here =
                new MountedVolume(GROUP, volume, dir.resolve("mounted").toString(), claim(1, "a"));
        Facts before = mounts.inspect(here, call());
        mounts.apply(here, call());
        try {
            Files.writeString(dir.resolve("mounted/data/file"), "kept");
            assertThat(holds(mounts, here)).isTrue();
            assertThatThrownBy(() -> b.apply(resource(), call()))
                    .hasMessageContaining(device + ", is in use by this host");
        } finally {
            mounts.revert(here, before, call());
        }
        b.format(GROUP, volume, call());
        mounts.apply(here, call());
        try {
            assertThat(dir.resolve("mounted/data/file")).hasContent("kept");
        } finally {
            mounts.revert(here, before, call());
        }
    }

    @Test
    void anotherFileSystemAtThePathIsLeftUntouched() throws Exception {
        apply();
        takeAway();
        run("mkfs.ext4", "-qF", device);
        Path before = Files.copy(device, dir.resolve("before"));
        assertIs(b.reach(GROUP, volume, call()).state(), Role.IDLE, Sync.FAILED);
        assertThatThrownBy(() -> b.apply(resource(), call())).hasMessageContaining("is not the disk of volume");
        assertThatThrownBy(() -> b.format(GROUP, volume, call())).hasMessageContaining("is not the disk of volume");
        assertThat(Files.mismatch(before, device)).isEqualTo(-1);
    }

    /** If the disk is disconnected, the errors name the device and a remedy. */
    @Test
    void aDeviceThatIsNotThereIsNamed() throws Exception {
        Files.delete(device);
        assertIs(state(b), Role.IDLE, Sync.FAILED);
        assertThat(state(b).detail()).contains("by-id does not exist");
        b.destroy(GROUP, volume, call());
        assertThatThrownBy(() -> b.create(GROUP, volume, call())).hasMessageContaining("by-id does not exist");
    }
}
