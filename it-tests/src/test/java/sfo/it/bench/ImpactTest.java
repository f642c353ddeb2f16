package sfo.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImpactTest {
    private static Impact impact(Disruption event, boolean survivesFaults, double wait, String... errors) {
        return new Impact(event, 2, List.of(new Impact.OnProgram("git", survivesFaults, wait, List.of(errors))));
    }

    @Test
    void aWaitMayExceedTheAddressOutageByThreeSeconds() {
        assertThat(impact(Disruption.MOVE, true, 5).misses()).isEmpty();
        assertThat(impact(Disruption.MOVE, true, 5.1).misses()).hasSize(1);
        assertThat(impact(Disruption.POWER_CUT, false, 5.1).misses()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({
        "POWER_CUT, false, 0",
        "DEAD_DISK, false, 0",
        "POWER_CUT, true, 1",
        "MOVE, false, 1",
        "UPGRADE, false, 1"
    })
    void onlyAnOrdinarySmbShareMayFailAndOnlyAfterAFault(Disruption event, boolean survivesFaults, int misses) {
        assertThat(impact(event, survivesFaults, 1, "EIO").misses()).hasSize(misses);
    }

    @Test
    void theMedianHidesNeitherAnErrorNorAMiss() {
        ImpactTable table = new ImpactTable();
        table.add(impact(Disruption.MOVE, true, 1, "EIO"));
        table.add(impact(Disruption.MOVE, true, 60));
        table.add(impact(Disruption.MOVE, true, 3));

        assertThat(table.lines()).map(line -> line.replaceAll(" +", " ")).contains("git 3.0 (1)", "target missed 2/3");
    }
}
