package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.qemu.rules.ExportName;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** What a replica does when it is told that it, or its primary, was restored from a backup. */
@HostTest
class RestoredCopyTest extends Sandbox {
    private static final Claim FIRST = claim(1, "a");

    private final MirrorPair pair = new MirrorPair(this);
    private final Volume volume = MirrorPair.volume(Volume.FileSystem.EXT4);

    @Test
    void aReplicaThatIsAheadIsSavedBeforeItIsOverwritten() throws Exception {
        pair.serve(volume, FIRST);
        pair.a.unmount(volume, FIRST);
        assertThatThrownBy(() -> distrust(true)).as("a linked replica").isInstanceOf(HostException.class);
        endLink();
        Path newer = Files.copy(pair.image("b"), dir.resolve("newer"));
        Target early = pair.b.openTarget(volume, FIRST, false);

        distrust(true);
        assertThat(pair.b.state(volume))
                .extracting(MirrorState::role, MirrorState::sync)
                .containsExactly(Role.IDLE, Sync.SOLO);
        assertThatThrownBy(() -> connect(early)).isInstanceOf(HostException.class);

        Target target = pair.b.openTarget(volume, FIRST, false);
        distrust(true);
        connect(target);
        pair.a.await(volume, Sync.REPLICATING);
        List<Path> kept = SplitBrainCopy.in(pair.b.mirror.keptFolder(GROUP, volume), volume.name());
        assertThat(kept).singleElement().satisfies(copy -> assertThat(copy).hasSameBinaryContentAs(newer));
    }

    @Test
    void aRestoredReplicaIsComparedAlthoughItsPrimaryKnowsItsSession() throws Exception {
        pair.serve(volume, FIRST);
        pair.a.unmount(volume, FIRST);
        endLink();
        Target delta = pair.b.openTarget(volume, FIRST, false);
        assertThat(ExportName.base(delta)).contains(pair.a.state(volume).link());

        distrust(false);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.OUTDATED);
        assertThatThrownBy(() -> connect(delta)).isInstanceOf(HostException.class);

        Target target = pair.b.openTarget(volume, FIRST, false);
        assertThat(ExportName.base(target)).contains(ExportName.UNKNOWN_BASE);
        distrust(false);
        connect(target);
        pair.a.await(volume, Sync.REPLICATING);
        assertThat(pair.mismatch()).isEqualTo(-1);
    }

    @Test
    void aFormerPrimaryThatLostPowerCanBeAhead() throws Exception {
        pair.serve(volume, FIRST);
        pair.a.unmount(volume, FIRST);
        pair.a.cutPower(volume);

        pair.a.act(() -> pair.a.mirror.distrustReplica(GROUP, volume, true, call()));

        assertThat(pair.a.state(volume))
                .extracting(MirrorState::role, MirrorState::sync)
                .containsExactly(Role.IDLE, Sync.SOLO);
    }

    private void endLink() throws HostException {
        pair.b.closeTarget(volume, false);
        pair.a.await(volume, Sync.SOLO);
    }

    private void distrust(boolean ahead) throws HostException {
        pair.b.act(() -> pair.b.mirror.distrustReplica(GROUP, volume, ahead, call()));
    }

    private void connect(Target target) throws HostException {
        pair.a.connect(volume, FIRST, target, false, pair.b.asReplica(volume, FIRST, target, () -> {}));
    }
}
