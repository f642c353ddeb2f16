package sfo.ops.volume.qemu.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.volume.qemu.rules.Effects.REFUSED;
import static sfo.ops.volume.qemu.rules.Effects.effects;
import static sfo.ops.volume.qemu.rules.SnapshotRules.Step.DROP_VIEW;
import static sfo.ops.volume.qemu.rules.SnapshotRules.Step.HOLD_VIEW;

import java.time.Instant;
import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

class SnapshotRulesTest {
    private static final MirrorRecord NEW =
            MirrorRecord.fresh("g1", Samples.volume("tank", 64 << 20, Volume.FileSystem.EXT4));
    private static final MirrorRecord REPLICA = NEW.as(Role.SECONDARY, Sync.REPLICATING, Instant.EPOCH);
    private static final MirrorRecord PRIMARY = NEW.as(Role.PRIMARY, Sync.REPLICATING, Instant.EPOCH);

    @Test
    void copiesOnlyAReplicaThatIsUpToDate() {
        assertThat(effects(SnapshotRules.copyReplica(REPLICA))).containsExactly(HOLD_VIEW);
        assertThat(effects(SnapshotRules.copyReplica(REPLICA.in(Sync.LOST, Instant.EPOCH))))
                .containsExactly(REFUSED);
        assertThat(effects(SnapshotRules.copyReplica(PRIMARY))).containsExactly(REFUSED);
    }

    @Test
    void holdsOneViewAtATime() {
        assertThat(effects(SnapshotRules.copyPrimary(PRIMARY, false))).containsExactly(HOLD_VIEW);
        assertThat(effects(SnapshotRules.copyPrimary(PRIMARY, true))).containsExactly(REFUSED);
        assertThat(effects(SnapshotRules.takeImage(PRIMARY, false))).containsExactly(HOLD_VIEW);
        assertThat(effects(SnapshotRules.takeImage(PRIMARY, true))).containsExactly(REFUSED);
    }

    @Test
    void leavesAViewThatServesTheOtherPurpose() {
        assertThat(effects(SnapshotRules.drop(PRIMARY, false))).containsExactly(DROP_VIEW);
        assertThat(effects(SnapshotRules.drop(PRIMARY, true))).isEmpty();
    }
}
