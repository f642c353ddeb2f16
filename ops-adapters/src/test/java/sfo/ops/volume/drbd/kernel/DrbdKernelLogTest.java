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
        assertThat(DrbdEvents.showsSplitBrain(log, "r1", "1")).isEqualTo(expected);
    }
}
