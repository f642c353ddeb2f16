package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Engine;
import sfo.protocol.model.Volume;

class EngineRulesTest {
    @ParameterizedTest
    @CsvSource({"true, true, DRBD", "true, false, BUILTIN", "false, true, BUILTIN"})
    void aNewApplianceNeedsTheModuleAndWireGuard(boolean module, boolean wireGuard, Engine expected) {
        assertThat(EngineRules.forAppliance(module, wireGuard).engine()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "       ,        , /dev/sdb,   SYNCHRONOUS,  BUILTIN",
        "       , DRBD   , /dev/sdb,   SYNCHRONOUS,  DRBD",
        "       , DRBD   , /srv/image, SYNCHRONOUS,  BUILTIN",
        "       , DRBD   , /dev/sdb,   ASYNCHRONOUS, BUILTIN",
        "BUILTIN, DRBD   , /dev/sdb,   SYNCHRONOUS,  BUILTIN",
        "DRBD   , BUILTIN, /dev/sdb,   SYNCHRONOUS,  DRBD"
    })
    void theOptionWinsAndTheDefaultAppliesWhereItCan(
            Engine typed, Engine configured, String onB, Volume.Mode mode, Engine expected) {
        var volume = new Requests.NewVolume(
                "g1", "tank", 0, Volume.FileSystem.EXT4, mode, Volume.LinkLoss.SOLO, Map.of("a", "/dev/sdb", "b", onB));
        assertThat(EngineRules.forVolume(
                                Optional.ofNullable(typed), Optional.ofNullable(configured), List.of("a", "b"), volume)
                        .engine())
                .isEqualTo(expected);
    }
}
