package sfo.ops.volume.repair;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.volume.state.Evidence;

class RepairRulesTest {
    @ParameterizedTest
    @CsvSource({
        "true, YES, NONE",
        "true, NO, REWRITE",
        "true, UNKNOWN, NONE",
        "false, YES, TAKE_REPLICA",
        "false, NO, LOST",
        "false, UNKNOWN, WAIT"
    })
    void theCopyThatMatchesItsChecksumWins(boolean local, Evidence replica, RepairRules.Action action) {
        assertThat(RepairRules.decide(local, replica)).isEqualTo(action);
    }
}
