package sfo.agent.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.protocol.control.DeviceCounters;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.peer.MemberReport;

class ChartTest {
    private final Chart chart = new Chart(Duration.ofHours(1), Duration.ofSeconds(20));

    /** Each request reads 100 bytes, writes 200 and takes 5 ms. */
    private void add(long second, String appliance, long generation, long requests) {
        DeviceCounters counters = new DeviceCounters(100 * requests, 200 * requests, requests, 5 * requests);
        chart.add(new Chart.Sample(
                1000 * second,
                appliance,
                new MemberReport.Reading(
                        "g",
                        "tank",
                        generation,
                        1,
                        2,
                        Optional.of(counters),
                        Optional.of(ResyncProgress.copying(1, 4)))));
    }

    @Test
    void keepsOnePointForEachStepOfItsPeriod() {
        for (long second = 0; second <= 10_000; second += 2) {
            add(second, "a", 1, 3 * second);
        }

        assertThat(chart.points(10_000_000))
                .hasSize(181)
                .last()
                .isEqualTo(new Chart.Point(
                        0, "a", true, 1, Optional.of(0.25), Optional.of(new Chart.Rates(300, 600, Optional.of(5.0)))));
        assertThat(chart.points(20_000_000)).isEmpty();
    }

    @Test
    void inventsNoRateAcrossAFailoverANewDeviceOrAnOutage() {
        add(0, "a", 1, 10);
        add(30, "b", 2, 500);
        add(31, "a", 1, 20);
        add(60, "b", 2, 7);
        add(600, "b", 2, 900);

        assertThat(chart.points(600_000))
                .allMatch(point -> point.rates().isEmpty())
                .map(Chart.Point::connected)
                .containsExactly(false, false, true, false);
    }

    @Test
    void staysBoundedIfTheGroupKeepsMoving() {
        for (int second = 0; second < 3000; second++) {
            add(second, second % 2 == 0 ? "a" : "b", second, 0);
        }

        assertThat(chart.points(3_000_000)).hasSize(360);
    }
}
