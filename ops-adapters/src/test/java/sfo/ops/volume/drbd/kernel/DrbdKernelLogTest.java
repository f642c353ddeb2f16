package sfo.ops.volume.drbd.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DrbdKernelLogTest {
    @ParameterizedTest
    @CsvSource({
        "block drbd1,       drbd r1: conn( Disconnecting -> StandAlone ), true",
        "drbd r1/0 drbd1 b, drbd r1 b: conn( Disconnecting -> StandAlone ), true",
        "drbd r1/0 drbd1,   drbd r10: conn( StandAlone -> Unconnected ), true",
        "drbd r1/0 drbd1,   drbd r1: conn( StandAlone -> Unconnected ), false",
        "block drbd1,       block drbd1: disk( Diskless -> Attaching ), false",
        "drbd r10/0 drbd10, drbd r1: conn( Disconnecting -> StandAlone ), false"
    })
    void onlyTheLastAttemptOfThisResourceCounts(String subject, String laterLine, boolean expected) {
        String log = subject + ": Split-Brain detected but unresolved, dropping connection!\n" + laterLine;
        assertThat(DrbdKernelLog.showsSplitBrain(log, "r1", "1")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "conn( WFBitMapS -> Connected ) disk( UpToDate -> Failed ) pdsk( Consistent -> UpToDate ), true",
        "conn( WFBitMapT -> Connected ) disk( Outdated -> UpToDate ) pdsk( UpToDate -> Failed ), true",
        "conn( WFSyncUUID -> Connected ) disk( Outdated -> UpToDate ) pdsk( UpToDate -> Failed ), true",
        "conn( WFBitMapS -> Connected ) pdsk( Consistent -> Failed ), false",
        "conn( VerifyS -> Connected ) disk( UpToDate -> Failed ), false",
        "disk( UpToDate -> Failed ), false"
    })
    void aSkippedResyncCountsUntilOneFinishes(String change, boolean expected) {
        String log = "block drbd1: " + change + "\nblock drbd10: Resync done\n";
        assertThat(DrbdKernelLog.showsSkippedResync(log, "r1", "1")).isEqualTo(expected);
        assertThat(DrbdKernelLog.showsSkippedResync(log + "block drbd1: Resync done", "r1", "1"))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"susp( 1 -> 0 ), true", "peer( Unknown -> Secondary ), false", "new current UUID F099, false"})
    void aFreezeCountsUntilThePrimaryContinues(String later, boolean expected) {
        String log = "drbd r1: pdsk( UpToDate -> DUnknown ) susp( 0 -> 1 )\nblock drbd1: " + later;
        assertThat(DrbdKernelLog.showsFreeze(log, "r1", "1")).isEqualTo(expected);
    }
}
