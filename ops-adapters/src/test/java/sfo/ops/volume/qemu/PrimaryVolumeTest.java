package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.ops.api.Adapter;
import sfo.ops.api.CommandsContract;
import sfo.ops.exec.Native;
import sfo.ops.volume.SideBySide;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.HostTest;

/** A replica that lost its primary is promoted, and put back. */
@Timeout(value = 120, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SideBySide
@HostTest
class PrimaryVolumeTest extends CommandsContract<PrimaryVolume> {
    private MirrorRig rig;
    private Volume volume;

    @BeforeEach
    void start() throws Exception {
        rig = new MirrorRig(exec, Map.of());
        volume = rig.a.volume(FileSystem.EXT4);
        rig.serving(volume, claim(1, "a"));
        rig.a.kill(volume);
        rig.a.unmount(volume, claim(1, "a"));
        rig.b.await(volume, Sync.LOST);
    }

    @AfterEach
    void end() throws Exception {
        if (rig != null) {
            rig.end();
        }
    }

    @Override
    protected Adapter<PrimaryVolume> adapter() {
        return rig.b.mirror.primary();
    }

    @Override
    protected PrimaryVolume resource() {
        return new PrimaryVolume(GROUP, volume, "b", claim(2, "b"));
    }

    /** The record says primary; the export to the old primary is still open, and no front was started. */
    @Override
    protected void halfApply() throws Exception {
        rig.b.promote(volume, claim(2, "b"));
        QemuVolume side = rig.b.mirror.side(GROUP, "v1");
        side.front.end(call());
        side.core.stopExport(call());
        side.core.exportTcp("127.0.0.1", MirrorRig.PORT, "stale", true, call());
    }

    @Override
    protected void takeAway() throws Exception {
        rig.b.kill(volume);
    }

    @Test
    void anUndoneFailoverLeavesTheReplicaAsLostAsItWas() throws Exception {
        MirrorState before = rig.b.state(volume);
        rig.b.promote(volume, claim(2, "b"));
        rig.b.mount(volume, claim(2, "b"));
        rig.b.unmount(volume, claim(2, "b"));
        rig.b.demote(volume, claim(2, "b"));
        MirrorState after = rig.b.state(volume);
        assertThat(after.sync()).isEqualTo(Sync.LOST);
        assertThat(after.since()).isEqualTo(before.since());
        assertThat(after.role()).isEqualTo(before.role());
    }

    /** As after a boot in the moment in which it opened. */
    @Test
    void aReplicaThatAClientMayHaveWrittenToHasWritesOfItsOwn() throws Exception {
        Facts before = adapter().inspect(resource(), call());
        rig.b.promote(volume, claim(2, "b"));
        rig.b.mount(volume, claim(2, "b"));
        rig.b.unmount(volume, claim(2, "b"));
        adapter().revert(resource(), before.with("served", "yes"), call());
        adapter().revert(resource(), before.with("served", "yes"), call());
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.SOLO);
        rig.b.promote(volume, claim(3, "b"));
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.SOLO);
    }

    @Test
    void whatAFormerOperationLeftIsPrimaryNoMoreOnceClientsWereServed() throws Exception {
        rig.b.promote(volume, claim(2, "b"));
        Facts left = adapter().inspect(resource(), call());
        adapter().revert(resource(), left, call());
        assertThat(rig.b.state(volume).role()).isEqualTo(Role.PRIMARY);
        adapter().revert(resource(), left.with("served", "yes"), call());
        assertThat(rig.b.state(volume).role()).isEqualTo(Role.IDLE);
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.SOLO);
    }

    @Test
    void whatWasDestroyedLeavesNothing() throws Exception {
        rig.b.promote(volume, claim(2, "b"));
        assertThatThrownBy(() -> rig.b.mirror.destroy(GROUP, volume, call()))
                .hasMessageContaining("is primary on this appliance");
        rig.b.demote(volume, claim(2, "b"));
        rig.b.mirror.destroy(GROUP, volume, call());
        rig.b.mirror.destroy(GROUP, volume, call());
        try (Stream<Path> left = Files.walk(rig.folder.resolve("b"))) {
            assertThat(left.filter(Files::isRegularFile)).isEmpty();
        }
        assertThat(rig.b.state(volume).sync()).isEqualTo(Sync.NEW);
    }

    /** As a distribution does at boot by a line of its fstab: nothing is written below that. */
    @Test
    void aBackingThatTheHostItselfMountedIsNoReplica() throws Exception {
        rig.b.promote(volume, claim(2, "b"));
        rig.a.demote(volume, claim(1, "a"));
        Path own = Files.createDirectory(rig.folder.resolve("own"));
        rig.exec.need(call(), "mount", "-o", "loop", rig.image("a").toString(), own.toString());
        try {
            assertThat(Native.isUsed(Path.of(Mounts.at(own).orElseThrow().source())))
                    .isTrue();
            assertThatThrownBy(
                            () -> rig.a.in(() -> rig.a.mirror.openTarget(GROUP, volume, claim(2, "b"), false, call())))
                    .hasMessageContaining(rig.image("a") + ", is in use by this host")
                    .hasMessageContaining("/etc/fstab");
        } finally {
            Mounts.unmount(rig.exec, own, call());
        }
        assertThat(rig.a
                        .in(() -> rig.a.mirror.openTarget(GROUP, volume, claim(2, "b"), false, call()))
                        .export())
                .startsWith("g1/v1/2-b-");
    }

    @Test
    void aFormerPrimaryThatReturnsGetsEverythingSinceItsContentIsNotKnown() throws Exception {
        rig.b.promote(volume, claim(2, "b"));
        rig.a.demote(volume, claim(1, "a"));
        Target opened = rig.a.in(() -> rig.a.mirror.openTarget(GROUP, volume, claim(2, "b"), false, call()));
        assertThat(opened.export()).startsWith("g1/v1/2-b-").endsWith("/-");
    }
}
