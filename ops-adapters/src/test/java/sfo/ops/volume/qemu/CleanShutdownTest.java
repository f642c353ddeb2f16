package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.volume.Mirror;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;

/** After a reboot, the disks are compared unless the primary is known to have been equal to its replica. */
@HostTest
class CleanShutdownTest extends Sandbox {
    private static final Claim CLAIM = claim(1, "a");

    private final MirrorPair pair = new MirrorPair(this);
    private final Volume volume = MirrorPair.volume(FileSystem.EXT4);

    @BeforeEach
    void start() throws Exception {
        pair.serve(volume, CLAIM);
        writeRandom(pair.a.point().resolve("before"), 2);
    }

    @Test
    void aCleanShutdownAvoidsTheComparison() throws Exception {
        assertThatThrownBy(this::shutDown).hasMessageContaining("still mounted");
        pair.a.unmount(volume, CLAIM);
        shutDown();
        rebootAndWrite("after");

        assertThat(resyncCompares()).isFalse();
        assertThat(pair.mismatch()).isEqualTo(-1);
    }

    @Test
    void aPowerCutAfterTheNextBootNeedsTheComparison() throws Exception {
        pair.a.unmount(volume, CLAIM);
        shutDown();
        rebootAndWrite("first");
        rebootAndWrite("second");

        assertThat(resyncCompares()).isTrue();
        assertThat(pair.mismatch()).isEqualTo(-1);
    }

    @Test
    void aShutdownWithoutTheReplicaNeedsTheComparison() throws Exception {
        pair.a.mirror.disconnect(GROUP, volume, call());
        writeRandom(pair.a.point().resolve("alone"), 2);
        pair.a.unmount(volume, CLAIM);
        shutDown();
        rebootAndWrite("after");

        assertThat(resyncCompares()).isTrue();
        assertThat(pair.mismatch()).isEqualTo(-1);
    }

    @Test
    void aChangeAfterACleanShutdownNeedsTheComparison() throws Exception {
        pair.a.unmount(volume, CLAIM);
        shutDown();
        pair.a.kill(volume);
        run("debugfs", "-w", "-R", "write /bin/sh rescued", pair.image("a"));
        rebootAndWrite("after");

        assertThat(resyncCompares()).isTrue();
        assertThat(pair.mismatch()).isEqualTo(-1);
        assertThat(pair.a.mirror.findings(GROUP, volume, call())).isEmpty();
    }

    private void shutDown() throws HostException {
        pair.a.mirror.shutDown(GROUP, volume, call());
    }

    private void rebootAndWrite(String file) throws Exception {
        pair.a.cutPower(volume);
        pair.b.await(volume, Sync.LOST);
        pair.a.promote(volume, CLAIM);
        pair.a.mount(volume, CLAIM);
        writeRandom(pair.a.point().resolve(file), 2);
        pair.a.unmount(volume, CLAIM);
    }

    private boolean resyncCompares() throws Exception {
        Target target = pair.b.openTarget(volume, CLAIM, false);
        AtomicBoolean compared = new AtomicBoolean();
        Mirror.OtherSide observed = pair.b.asReplica(volume, CLAIM, target, () -> compared.set(true));
        pair.a.connect(volume, CLAIM, target, false, observed);
        pair.a.await(volume, Sync.REPLICATING);
        return compared.get();
    }
}
