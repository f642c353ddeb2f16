package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.call;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.ops.api.HostException;
import sfo.ops.volume.Mirror;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** After a reboot, the disks are compared unless the primary is known to have been equal to its replica. */
@Timeout(value = 120, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ResourceLock("mounts")
@HostTest
class CleanShutdownTest {
    private static final Claim CLAIM = claim(1, "a");

    private MirrorRig rig;
    private Volume volume;

    @BeforeEach
    void start() throws Exception {
        rig = new MirrorRig();
        volume = rig.a.volume(Volume.FileSystem.EXT4);
        rig.serving(volume, CLAIM);
        MirrorRig.write(rig.a.point().resolve("before"), 2);
    }

    @AfterEach
    void end() throws Exception {
        if (rig != null) {
            rig.end();
        }
    }

    @Test
    void aCleanShutdownAvoidsTheComparison() throws Exception {
        assertThatThrownBy(this::shutDown).hasMessageContaining("still mounted");
        rig.a.unmount(volume, CLAIM);
        shutDown();
        rebootAndWrite("after");

        assertThat(resyncCompares()).isFalse();
        assertThat(rig.mismatch()).isEqualTo(-1);
    }

    @Test
    void aPowerCutAfterTheNextBootNeedsTheComparison() throws Exception {
        rig.a.unmount(volume, CLAIM);
        shutDown();
        rebootAndWrite("first");
        rebootAndWrite("second");

        assertThat(resyncCompares()).isTrue();
        assertThat(rig.mismatch()).isEqualTo(-1);
    }

    @Test
    void aShutdownWithoutTheReplicaNeedsTheComparison() throws Exception {
        rig.a.mirror.disconnect(GROUP, volume, call());
        MirrorRig.write(rig.a.point().resolve("alone"), 2);
        rig.a.unmount(volume, CLAIM);
        shutDown();
        rebootAndWrite("after");

        assertThat(resyncCompares()).isTrue();
        assertThat(rig.mismatch()).isEqualTo(-1);
    }

    @Test
    void aChangeAfterACleanShutdownNeedsTheComparison() throws Exception {
        rig.a.unmount(volume, CLAIM);
        shutDown();
        rig.a.kill(volume);
        rig.exec.need(
                call(),
                "debugfs",
                "-w",
                "-R",
                "write /bin/sh rescued",
                rig.image("a").toString());
        rebootAndWrite("after");

        assertThat(resyncCompares()).isTrue();
        assertThat(rig.mismatch()).isEqualTo(-1);
        assertThat(rig.a.mirror.findings(GROUP, volume, call())).isEmpty();
    }

    private void shutDown() throws HostException {
        rig.a.mirror.shutDown(GROUP, volume, call());
    }

    private void rebootAndWrite(String file) throws Exception {
        rig.a.cutPower(volume);
        rig.b.await(volume, Sync.LOST);
        rig.a.promote(volume, CLAIM);
        rig.a.mount(volume, CLAIM);
        MirrorRig.write(rig.a.point().resolve(file), 2);
        rig.a.unmount(volume, CLAIM);
    }

    private boolean resyncCompares() throws Exception {
        Target target = rig.b.in(() -> rig.b.mirror.openTarget(GROUP, volume, CLAIM, false, call()));
        Mirror.OtherSide replica = MirrorRig.other(rig.b, volume, CLAIM, target);
        AtomicBoolean compared = new AtomicBoolean();
        Mirror.OtherSide observed = new Mirror.OtherSide() {
            @Override
            public void begins() throws HostException {
                replica.begins();
            }

            @Override
            public List<Long> sums(long first, int count) throws HostException {
                compared.set(true);
                return replica.sums(first, count);
            }
        };
        rig.a.in(() -> {
            rig.a.mirror.connect(GROUP, volume, CLAIM, target, false, observed, call());
            return 0;
        });
        rig.a.await(volume, Sync.REPLICATING);
        return compared.get();
    }
}
