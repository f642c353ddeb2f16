package sfo.agent.rules.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.model.Reason;

class HostRulesTest {
    @ParameterizedTest
    @CsvSource({"31, false", "29, true", "-1, true"})
    void certificatesAreReportedFromThirtyDaysBeforeExpiry(int days, boolean reported) {
        assertThat(HostRules.certificate("a", "a.crt", Sample.NOON.plus(Duration.ofDays(days)), Sample.NOON)
                        .isPresent())
                .isEqualTo(reported);
    }

    @ParameterizedTest
    @CsvSource({"true, '', 0", "false, '', 1", "true, vmbr0, 1"})
    void bridgePortsAndDeadNicsBlock(boolean carrier, String bridge, int findings) {
        String device = Objects.requireNonNull(
                        Sample.group().interfaces().get(0).nics().get("b"))
                .device();
        assertThat(HostRules.nics(
                        Sample.group(),
                        "b",
                        List.of(new NicView(device, "", carrier, List.of(), "free", 1500, bridge))))
                .hasSize(findings)
                .allSatisfy(reason -> {
                    assertThat(reason.weight()).isEqualTo(Reason.Weight.BLOCKS);
                    assertThat(reason.text()).contains(bridge);
                });
    }
}
