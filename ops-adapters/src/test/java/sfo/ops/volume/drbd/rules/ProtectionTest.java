package sfo.ops.volume.drbd.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.volume.drbd.rules.Command.GUARD_DISK;
import static sfo.ops.volume.drbd.rules.Command.SEAL_DISK;
import static sfo.ops.volume.drbd.rules.Command.TRUST_DISK;
import static sfo.ops.volume.drbd.rules.Command.UNSEAL_DISK;
import static sfo.ops.volume.drbd.rules.Trace.BYTES;
import static sfo.ops.volume.drbd.rules.Trace.MANAGED;
import static sfo.ops.volume.drbd.rules.Trace.recorded;
import static sfo.ops.volume.drbd.rules.Trace.up;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.volume.drbd.rules.DrbdStatus.Connection;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.drbd.rules.DrbdStatus.Replication;
import sfo.ops.volume.drbd.rules.Protection.Phase;
import sfo.protocol.model.MirrorState.Role;

class ProtectionTest {
    private static final DrbdStatus EQUAL = primary(Disk.UpToDate, Replication.Established, 0);

    private static DrbdStatus primary(Disk peerDisk, Replication replication, long outOfSync) {
        return new DrbdStatus(
                true,
                Connection.Connected,
                false,
                Disk.UpToDate,
                peerDisk,
                replication,
                outOfSync,
                BYTES,
                true,
                false,
                false,
                "100");
    }

    @ParameterizedTest
    @CsvSource({
        "WAITING,   UpToDate,     Established, 0,    WAITING,   false",
        "WAITING,   UpToDate,     Established, 4096, WAITING,   false",
        "WAITING,   UpToDate,     VerifyS,     0,    VERIFYING, false",
        "VERIFYING, UpToDate,     VerifyS,     4096, VERIFYING, false",
        "VERIFYING, Inconsistent, SyncSource,  0,    WAITING,   false",
        "VERIFYING, UpToDate,     Established, 4096, REPAIRING, false",
        "VERIFYING, UpToDate,     Established, 0,    WAITING,   true",
        "REPAIRING, Inconsistent, SyncSource,  4096, REPAIRING, false",
        "REPAIRING, UpToDate,     Established, 0,    WAITING,   true"
    })
    void trustsADiskOnlyAfterAWholeVerificationAndItsRepair(
            Phase phase, Disk peerDisk, Replication replication, long outOfSync, Phase next, boolean trusted) {
        var rule = new Protection(phase, false, true, true);
        DrbdStatus now = primary(peerDisk, replication, outOfSync);
        assertThat(rule.next(now)).isEqualTo(next);
        assertThat(Trace.of(rule, recorded(MANAGED, Optional.of(now))))
                .isEqualTo(trusted ? List.of(UNSEAL_DISK, TRUST_DISK) : List.of(UNSEAL_DISK));
    }

    @Test
    void leavesASealedDiskAlone() {
        assertThat(Trace.of(new Protection(Phase.VERIFYING, true, true, true), recorded(MANAGED, Optional.of(EQUAL))))
                .isEmpty();
    }

    @Test
    void verifiesASuspectDiskOnceWhileItIsMirrored() {
        var waiting = new Protection(Phase.WAITING, false, true, true);
        assertThat(waiting.isDue(EQUAL)).isTrue();
        assertThat(waiting.isDue(
                        up(Role.SECONDARY, Disk.UpToDate, Disk.UpToDate).orElseThrow()))
                .isTrue();
        assertThat(waiting.isDue(up(Role.IDLE, Disk.UpToDate, Disk.UpToDate).orElseThrow()))
                .isFalse();
        assertThat(waiting.isDue(primary(Disk.Inconsistent, Replication.SyncSource, 4096)))
                .isFalse();
        assertThat(new Protection(Phase.REPAIRING, false, true, true).isDue(EQUAL))
                .isFalse();
        assertThat(new Protection(Phase.WAITING, false, false, true).isDue(EQUAL))
                .isFalse();
        assertThat(new Protection(Phase.WAITING, false, true, false).isDue(EQUAL))
                .isFalse();
    }

    @Test
    void stampsNoDiskThatIsServedOrHasFailed() {
        assertThat(Trace.of(Protection.SEAL, recorded(MANAGED, Optional.empty())))
                .containsExactly(SEAL_DISK);
        assertThat(Trace.of(Protection.SEAL, recorded(MANAGED, up(Role.SECONDARY, Disk.UpToDate, Disk.UpToDate))))
                .containsExactly(SEAL_DISK);
        assertThat(Trace.of(Protection.SEAL, recorded(MANAGED, Optional.of(EQUAL))))
                .isEmpty();
        assertThat(Trace.of(Protection.SEAL, recorded(MANAGED, up(Role.SECONDARY, Disk.Diskless, Disk.UpToDate))))
                .isEmpty();
    }

    @Test
    void guardsOnlyTheDiskOfAStoppedResource() {
        assertThat(Trace.of(Protection.GUARD, recorded(MANAGED, Optional.empty())))
                .containsExactly(GUARD_DISK);
        assertThat(Trace.of(Protection.GUARD, recorded(MANAGED, Optional.of(EQUAL))))
                .isEmpty();
    }
}
