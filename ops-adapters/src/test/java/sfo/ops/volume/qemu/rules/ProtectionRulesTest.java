package sfo.ops.volume.qemu.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.volume.qemu.rules.Effects.effects;
import static sfo.ops.volume.qemu.rules.ProtectionRules.Step.COMPARE_STAMP;
import static sfo.ops.volume.qemu.rules.ProtectionRules.Step.LOCK_DEVICE;
import static sfo.ops.volume.qemu.rules.ProtectionRules.Step.MARK_CHANGED;
import static sfo.ops.volume.qemu.rules.ProtectionRules.Step.MARK_UNVERIFIED;
import static sfo.ops.volume.qemu.rules.ProtectionRules.Step.UNLOCK_DEVICE;
import static sfo.ops.volume.qemu.rules.ProtectionRules.Step.WATCH;

import java.time.Instant;
import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

class ProtectionRulesTest {
    private static final MirrorRecord NEW =
            MirrorRecord.fresh("g1", Samples.volume("tank", 64 << 20, Volume.FileSystem.EXT4));
    private static final MirrorRecord REPLICA = NEW.as(Role.SECONDARY, Sync.REPLICATING, Instant.EPOCH);

    @Test
    void releasesAnyEarlierLockBeforeItLocksADevice() {
        assertThat(effects(ProtectionRules.lock(REPLICA, true))).containsExactly(UNLOCK_DEVICE, LOCK_DEVICE);
        assertThat(effects(ProtectionRules.lock(REPLICA, false))).isEmpty();
    }

    @Test
    void comparesTheStampWhileNoDaemonRuns() {
        assertThat(effects(ProtectionRules.check(REPLICA, false, true, true))).containsExactly(COMPARE_STAMP, WATCH);
    }

    @Test
    void lowersTheTrustInAnOpenBackingBeforeItWatchesAgain() {
        assertThat(effects(ProtectionRules.check(REPLICA, true, true, true))).containsExactly(MARK_CHANGED, WATCH);
        assertThat(effects(ProtectionRules.check(REPLICA, true, false, true))).containsExactly(MARK_UNVERIFIED, WATCH);
        assertThat(effects(ProtectionRules.check(REPLICA, true, false, false))).containsExactly(WATCH);
    }

    @Test
    void onlyWatchesANewVolume() {
        assertThat(effects(ProtectionRules.check(NEW, false, false, true))).containsExactly(WATCH);
        assertThat(effects(ProtectionRules.check(NEW, true, true, true))).containsExactly(WATCH);
        assertThat(effects(ProtectionRules.check(NEW, true, false, true))).containsExactly(WATCH);
    }

    @Test
    void keepsAFaultyDiskLockedWhileTheDaemonHasItOpen() {
        assertThat(effects(ProtectionRules.onFault(REPLICA, true))).isEmpty();
        assertThat(effects(ProtectionRules.onFault(REPLICA, false))).containsExactly(UNLOCK_DEVICE);
    }
}
