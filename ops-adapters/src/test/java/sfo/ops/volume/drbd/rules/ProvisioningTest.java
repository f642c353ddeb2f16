package sfo.ops.volume.drbd.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.volume.drbd.rules.Command.ASK_REPLICA;
import static sfo.ops.volume.drbd.rules.Command.ATTACH_NEW_DISK;
import static sfo.ops.volume.drbd.rules.Command.BEGIN_KEEPING;
import static sfo.ops.volume.drbd.rules.Command.CONNECT;
import static sfo.ops.volume.drbd.rules.Command.ERASE_METADATA;
import static sfo.ops.volume.drbd.rules.Command.FORGET_IDENTITY;
import static sfo.ops.volume.drbd.rules.Command.FORGET_RECORD;
import static sfo.ops.volume.drbd.rules.Command.FORGET_SECRET;
import static sfo.ops.volume.drbd.rules.Command.FORGET_STAMP;
import static sfo.ops.volume.drbd.rules.Command.FORGET_VOLUME;
import static sfo.ops.volume.drbd.rules.Command.IDENTIFY_DEVICE;
import static sfo.ops.volume.drbd.rules.Command.IDENTIFY_FILE_SYSTEM;
import static sfo.ops.volume.drbd.rules.Command.INVALIDATE;
import static sfo.ops.volume.drbd.rules.Command.REMOVE_LAYER;
import static sfo.ops.volume.drbd.rules.Command.REQUIRE_BLANK;
import static sfo.ops.volume.drbd.rules.Command.RESIZE;
import static sfo.ops.volume.drbd.rules.Command.START;
import static sfo.ops.volume.drbd.rules.Command.STOP_OWN;
import static sfo.ops.volume.drbd.rules.Command.WIPE;
import static sfo.ops.volume.drbd.rules.Command.WRITE_SOURCE_METADATA;
import static sfo.ops.volume.drbd.rules.Trace.BYTES;
import static sfo.ops.volume.drbd.rules.Trace.MANAGED;
import static sfo.ops.volume.drbd.rules.Trace.MANUAL;
import static sfo.ops.volume.drbd.rules.Trace.assertRefuses;
import static sfo.ops.volume.drbd.rules.Trace.managed;
import static sfo.ops.volume.drbd.rules.Trace.old;
import static sfo.ops.volume.drbd.rules.Trace.recorded;
import static sfo.ops.volume.drbd.rules.Trace.unrecorded;
import static sfo.ops.volume.drbd.rules.Trace.up;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.volume.drbd.rules.Action.Use;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

class ProvisioningTest {
    private static final MirrorRecord FRESH = MirrorRecord.fresh("g1", MANAGED);
    private static final Optional<DrbdStatus> DOWN = Optional.empty();
    private static final Optional<DrbdStatus> SERVED = up(Role.PRIMARY, Disk.UpToDate, Disk.UpToDate);
    private static final Optional<DrbdStatus> SERVED_FROM_REPLICA = up(Role.PRIMARY, Disk.Diskless, Disk.UpToDate);
    private static final Optional<DrbdStatus> REPLICA = up(Role.SECONDARY, Disk.UpToDate, Disk.UpToDate);
    private static final Optional<DrbdStatus> ALONE = up(Role.SECONDARY, Disk.UpToDate, Disk.DUnknown);
    private static final Optional<DrbdStatus> DETACHED = up(Role.SECONDARY, Disk.Diskless, Disk.DUnknown);

    private static Rule checkNames(boolean ours) {
        return Provisioning.checkNames(ours, false, false, Optional.empty());
    }

    @Test
    void replacesAServedDiskOnlyAfterItHasFailedAndWhileTheReplicaIsCurrent() {
        assertThat(Trace.of(checkNames(true), recorded(MANAGED, SERVED_FROM_REPLICA)))
                .isEmpty();
        assertRefuses(checkNames(true), recorded(MANAGED, SERVED), "is served here");
        assertRefuses(
                checkNames(true),
                recorded(MANAGED, up(Role.PRIMARY, Disk.Diskless, Disk.Inconsistent)),
                "is served here");
    }

    @Test
    void takesOverARunningResourceOnlyIfItIsOursAndSecondary() {
        assertThat(Trace.of(checkNames(true), unrecorded(MANAGED, ALONE))).isEmpty();
        assertThat(Trace.of(checkNames(false), unrecorded(MANAGED, DOWN))).isEmpty();
        assertRefuses(checkNames(false), unrecorded(MANAGED, ALONE), "already exists");
        assertRefuses(checkNames(true), unrecorded(MANAGED, SERVED_FROM_REPLICA), "already exists");
        assertRefuses(
                checkNames(true),
                recorded(MANAGED, old(managed("2", "a", "b")), SERVED_FROM_REPLICA),
                "already exists");
    }

    @Test
    void refusesWhatAnotherResourceHas() {
        DrbdFacts facts = unrecorded(MANAGED, DOWN);
        assertRefuses(Provisioning.checkNames(true, true, false, Optional.empty()), facts, "r0 already exists");
        assertRefuses(Provisioning.checkNames(true, false, true, Optional.empty()), facts, "minor 100");
        assertRefuses(Provisioning.checkNames(true, false, false, Optional.of("/dev/sdb")), facts, "/dev/sdb");
    }

    @Test
    void acceptsMetadataOnlyFromAnInterruptedCreationOnTheSameDisk() {
        DrbdFacts unfinished = recorded(MANAGED, DOWN);
        DrbdFacts used = recorded(MANAGED, FRESH.under(new Claim(1, "a", "0123")), DOWN);
        assertThat(Trace.of(Provisioning.checkEmpty("/dev/sdb", "", false), used))
                .isEmpty();
        assertThat(Trace.of(Provisioning.checkEmpty("/dev/sdb", "drbd", true), unfinished))
                .isEmpty();
        assertRefuses(Provisioning.checkEmpty("/dev/sdb", "drbd", true), used, "--wipe");
        assertRefuses(Provisioning.checkEmpty("/dev/sdb", "drbd", false), unfinished, "--wipe");
        assertRefuses(Provisioning.checkEmpty("/dev/sdb", "drbd, ext4", true), unfinished, "--wipe");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recordsANewVolumeAndItsDiskBeforeItWritesTheMetadata(boolean source) {
        assertThat(Trace.of(Provisioning.create(FRESH, source), unrecorded(MANAGED, DOWN)))
                .containsExactly(
                        STOP_OWN,
                        REMOVE_LAYER,
                        FORGET_VOLUME,
                        FRESH,
                        IDENTIFY_DEVICE,
                        source ? WRITE_SOURCE_METADATA : INVALIDATE);
    }

    @Test
    void neverStopsAPrimaryToWipeOrReplaceItsDisk() {
        MirrorRecord record = old(managed("1", "a", "c")).as(Role.PRIMARY, Sync.REPLICATING, Instant.EPOCH);
        DrbdFacts served = recorded(MANAGED, record, SERVED_FROM_REPLICA);
        assertThat(Trace.of(Provisioning.WIPE, served)).containsExactly(REMOVE_LAYER, WIPE);
        assertThat(Trace.of(Provisioning.create(FRESH, false), served))
                .containsExactly(REMOVE_LAYER, record.of(MANAGED), IDENTIFY_DEVICE, ATTACH_NEW_DISK);
        assertThat(Trace.of(Provisioning.WIPE, recorded(MANAGED, DETACHED)))
                .containsExactly(STOP_OWN, REMOVE_LAYER, FORGET_VOLUME, WIPE);
    }

    @Test
    void identifiesAndMarksADiskWithDataBeforeItIsRecorded() {
        DrbdFacts facts = unrecorded(MANAGED, DOWN);
        assertThat(Trace.of(Provisioning.takeOver(FRESH, false), facts))
                .containsExactly(FORGET_IDENTITY, IDENTIFY_FILE_SYSTEM, IDENTIFY_DEVICE, Marker.UNINITIALIZED, FRESH);
        assertThat(Trace.of(Provisioning.takeOver(FRESH, true), facts))
                .startsWith(BEGIN_KEEPING, FORGET_IDENTITY)
                .endsWith(FRESH, START);
    }

    @Test
    void keepsTheIdentityOfARecordedDiskAtItsStart() {
        assertThat(Trace.of(Provisioning.START, recorded(MANUAL, DOWN))).containsExactly(START);
        assertThat(Trace.of(Provisioning.START, unrecorded(MANUAL, DOWN))).containsExactly(FORGET_IDENTITY, START);
    }

    @Test
    void connectsAnUnknownInconsistentDiskOnlyIfItIsBlank() {
        Rule register = Provisioning.register(FRESH, false, Evidence.NO);
        Optional<DrbdStatus> inconsistent = up(Role.SECONDARY, Disk.Inconsistent, Disk.DUnknown);
        assertThat(Trace.of(register, unrecorded(MANUAL, inconsistent)))
                .containsExactly(REQUIRE_BLANK, IDENTIFY_DEVICE, CONNECT, FRESH);
        assertThat(Trace.of(register, unrecorded(MANUAL, ALONE))).containsExactly(IDENTIFY_DEVICE, CONNECT, FRESH);
        assertThat(Trace.of(register, recorded(MANAGED, inconsistent))).containsExactly(CONNECT);
        assertThat(Trace.of(register, recorded(managed("1", "a", "b", "c"), inconsistent)))
                .isEmpty();
        assertRefuses(register, unrecorded(MANUAL, DETACHED), "drbdadm attach r0");
    }

    @Test
    void zeroesOnlyWhatIsNeitherInUseNorPrepared() {
        DrbdFacts facts = recorded(MANAGED.withBytes(4 * BYTES), REPLICA);
        assertThat(Trace.of(Provisioning.zeroNewRange(0), facts)).containsExactly(new Action.Zero(BYTES, 4 * BYTES));
        assertThat(Trace.of(Provisioning.zeroNewRange(2 * BYTES), facts))
                .containsExactly(new Action.Zero(2 * BYTES, 4 * BYTES));
        assertThat(Trace.of(Provisioning.zeroNewRange(4 * BYTES), facts)).isEmpty();
    }

    @Test
    void growsOnlyWithACurrentReplicaAndLeavesASpareAlone() {
        Rule rule = Provisioning.zeroNewRange(0);
        Volume three = managed("1", "a", "b", "c").withBytes(2 * BYTES);
        assertRefuses(rule, recorded(MANAGED.withBytes(2 * BYTES), ALONE), "not up to date");
        assertRefuses(rule, recorded(three, up(Role.PRIMARY, Disk.UpToDate, Disk.DUnknown)), "not up to date");
        assertThat(Trace.of(rule, recorded(three, ALONE))).isEmpty();
    }

    @Test
    void resizesAManagedResourceAfterItsReplicaHasStoredTheSize() {
        assertThat(Trace.of(Provisioning.RESIZE, recorded(MANAGED.withBytes(2 * BYTES), SERVED)))
                .containsExactly(ASK_REPLICA, RESIZE);
        assertThat(Trace.of(Provisioning.RESIZE, recorded(MANUAL.withBytes(2 * BYTES), SERVED)))
                .containsExactly(RESIZE);
        assertThat(Trace.of(Provisioning.RESIZE, recorded(MANAGED, SERVED))).isEmpty();
    }

    @Test
    void erasesMetadataOnlyOnADiskThatIsKnownToBeOurs() {
        assertThat(Trace.of(Provisioning.destroy(true, false), recorded(MANAGED, ALONE)))
                .containsSubsequence(
                        STOP_OWN, REMOVE_LAYER, ERASE_METADATA, FORGET_STAMP, FORGET_VOLUME, FORGET_SECRET);
        assertThat(Trace.of(Provisioning.destroy(false, true), recorded(MANAGED, DOWN)))
                .contains(ERASE_METADATA);
        for (Optional<DrbdStatus> status : List.of(DOWN, DETACHED)) {
            assertThat(Trace.of(Provisioning.destroy(true, false), recorded(MANAGED, status)))
                    .contains(FORGET_VOLUME)
                    .doesNotContain(ERASE_METADATA);
        }
        assertThat(Trace.of(Provisioning.destroy(false, false), recorded(MANAGED, ALONE)))
                .contains(FORGET_VOLUME)
                .doesNotContain(ERASE_METADATA);
    }

    @Test
    void removesNoResourceThatIsServedOrIsNotThisVolumes() {
        Rule destroy = Provisioning.destroy(true, true);
        assertRefuses(destroy, recorded(MANAGED, SERVED), "sfo group destroy g1");
        assertThat(Trace.of(destroy, recorded(MANUAL, ALONE))).containsExactly(FORGET_RECORD, FORGET_IDENTITY);
        assertThat(Trace.of(destroy, unrecorded(MANAGED, SERVED))).containsExactly(FORGET_SECRET);
        assertThat(Trace.of(destroy, recorded(MANAGED, old(managed("2", "a", "b")), ALONE)))
                .containsExactly(FORGET_SECRET);
    }

    @Test
    void onlyADrillNeedsACurrentReplica() {
        assertThat(Trace.of(Provisioning.takeSnapshot(Use.DRILL, "store"), recorded(MANAGED, REPLICA)))
                .containsExactly(new Action.TakeSnapshot(Use.DRILL, "store"));
        assertRefuses(Provisioning.takeSnapshot(Use.DRILL, "store"), recorded(MANAGED, ALONE), "not up to date");
        assertThat(Trace.of(Provisioning.takeSnapshot(Use.SYNC, "store"), recorded(MANAGED, SERVED)))
                .containsExactly(new Action.TakeSnapshot(Use.SYNC, "store"));
    }
}
