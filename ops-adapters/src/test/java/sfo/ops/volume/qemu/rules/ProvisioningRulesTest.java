package sfo.ops.volume.qemu.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.volume.qemu.rules.Effects.REFUSED;
import static sfo.ops.volume.qemu.rules.Effects.effects;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.CHECK_EMPTY;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.CHECK_USABLE;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.END_PROTECTION;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.ERASE;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.EXTEND_FILE;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.FORGET_BACKING;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.FORGET_RECORD;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.FORGET_VOLUME;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.FORMAT;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.MARK_KEPT;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.RECORD_IDENTITY;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.RELEASE_SPACE;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.REMOVE_FILE;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.RESERVE_SPACE;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.STOP_CORE;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.STOP_VOLUME;
import static sfo.ops.volume.qemu.rules.ProvisioningRules.Step.ZERO_NEW_PART;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.qemu.rules.ProvisioningRules.Step;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

class ProvisioningRulesTest {
    private static final Volume VOLUME = Samples.volume("tank", 64 << 20, Volume.FileSystem.EXT4);
    private static final MirrorRecord FRESH = MirrorRecord.fresh("g1", VOLUME);
    private static final MirrorRecord REPLICA = FRESH.was(Role.SECONDARY, Sync.LOST, Instant.EPOCH, "boot");
    private static final MirrorRecord PRIMARY = FRESH.was(Role.PRIMARY, Sync.SOLO, Instant.EPOCH, "boot");
    private static final MirrorRecord WITH_DATA = FRESH.in(Sync.SOLO, FRESH.since());

    private static final ProvisioningRules UNRECORDED =
            new ProvisioningRules(Optional.empty(), FRESH, false, false, false);
    private static final ProvisioningRules STOPPED = rules(REPLICA, false, false, false);
    private static final ProvisioningRules SERVED = rules(PRIMARY, true, true, false);

    private static ProvisioningRules rules(MirrorRecord record, boolean core, boolean front, boolean kept) {
        return new ProvisioningRules(Optional.of(record), FRESH, core, front, kept);
    }

    @Test
    void checksABackingBeforeItReplacesTheRecord() {
        for (ProvisioningRules rules : List.of(UNRECORDED, STOPPED)) {
            assertThat(effects(rules.create(false)))
                    .containsExactly(CHECK_USABLE, CHECK_EMPTY, STOP_CORE, FRESH, END_PROTECTION, FORGET_BACKING);
        }
    }

    @Test
    void onlyRedefinesAnIntactReplica() {
        MirrorRecord smaller = REPLICA.of(VOLUME.withBytes(32 << 20));
        assertThat(effects(rules(smaller, true, false, false).create(true))).containsExactly(REPLICA);
        assertThat(effects(STOPPED.wipe(true))).isEmpty();
        assertThat(effects(STOPPED.check(true, false))).isEmpty();
    }

    @Test
    void neitherReplacesNorErasesABackingInUse() {
        for (Decision<Step> decision : List.of(SERVED.check(false, true), SERVED.create(false), SERVED.wipe(false))) {
            assertThat(effects(decision)).containsExactly(REFUSED);
        }
    }

    @Test
    void erasesOnlyABackingThatNothingElseUses() {
        assertThat(effects(STOPPED.wipe(false))).containsExactly(CHECK_USABLE, ERASE);
    }

    @Test
    void reservesSpaceOnlyForAFileThatItCreates() {
        assertThat(effects(STOPPED.allocate(true)))
                .containsExactly(RELEASE_SPACE, EXTEND_FILE, RECORD_IDENTITY, RESERVE_SPACE);
        assertThat(effects(STOPPED.allocate(false))).containsExactly(RELEASE_SPACE, EXTEND_FILE, RECORD_IDENTITY);
        assertThat(effects(STOPPED.onAllocationFailed())).containsExactly(REMOVE_FILE, FORGET_RECORD);
    }

    @Test
    void marksExistingDataAsKeptBeforeItRecordsIt() {
        assertThat(effects(UNRECORDED.adopt())).containsExactly(MARK_KEPT, END_PROTECTION, RECORD_IDENTITY, WITH_DATA);
        assertThat(effects(rules(PRIMARY, true, false, true).adopt())).isEmpty();
        assertThat(effects(rules(PRIMARY, false, true, true).adopt())).isEmpty();
    }

    @Test
    void keepsARecoveredBackingUnlessItIsAtTheDefaultPath() {
        MirrorRecord elsewhere = FRESH.of(VOLUME.on(Map.of("a", "/srv/tank.img")));
        ProvisioningRules rules = new ProvisioningRules(Optional.empty(), elsewhere, false, false, false);
        MirrorRecord recovered = WITH_DATA.of(elsewhere.volume());

        assertThat(effects(rules.recover("a"))).containsExactly(MARK_KEPT, RECORD_IDENTITY, recovered);
        assertThat(effects(rules.recover("b"))).containsExactly(RECORD_IDENTITY, recovered);
        assertThat(effects(STOPPED.recover("a"))).isEmpty();
    }

    @Test
    void formatsOnlyAServedVolumeWithoutKeptData() {
        assertThat(effects(SERVED.format("disk"))).containsExactly(FORMAT, RECORD_IDENTITY);
        assertThat(effects(rules(PRIMARY, true, true, true).format("disk"))).containsExactly(REFUSED);
        assertThat(effects(rules(PRIMARY, true, false, false).format("disk"))).containsExactly(REFUSED);
        assertThat(effects(rules(REPLICA, true, true, false).format("disk"))).containsExactly(REFUSED);
    }

    @Test
    void zeroesOnlyTheUnpreparedPartOfADevice() {
        assertThat(effects(STOPPED.enlarge(true, false, 32 << 20))).containsExactly(ZERO_NEW_PART);
        assertThat(effects(STOPPED.enlarge(true, false, VOLUME.bytes()))).isEmpty();
    }

    @Test
    void keepsAnEnlargedFileReserved() {
        assertThat(effects(STOPPED.enlarge(false, true, 0))).containsExactly(EXTEND_FILE, RESERVE_SPACE);
        assertThat(effects(STOPPED.enlarge(false, false, 0))).containsExactly(EXTEND_FILE);
    }

    @Test
    void removesOnlyABackingThatItCreatedAndRecognizes() {
        assertThat(effects(STOPPED.destroy(true)))
                .containsExactly(STOP_VOLUME, RELEASE_SPACE, REMOVE_FILE, FORGET_VOLUME);
        for (Decision<Step> decision : List.of(
                STOPPED.destroy(false), rules(REPLICA, false, false, true).destroy(true))) {
            assertThat(effects(decision)).containsExactly(STOP_VOLUME, RELEASE_SPACE, FORGET_VOLUME);
        }
        assertThat(effects(UNRECORDED.destroy(true))).isEmpty();
    }

    @Test
    void destroysAPrimaryOnlyAfterBothDaemonsHaveStopped() {
        assertThat(effects(rules(PRIMARY, true, false, false).destroy(true))).containsExactly(REFUSED);
        assertThat(effects(rules(PRIMARY, false, true, false).destroy(true))).containsExactly(REFUSED);
        assertThat(effects(rules(PRIMARY, false, false, false).destroy(true))).contains(FORGET_VOLUME);
    }
}
