package sfo.it.bench.pacemaker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RatioTest {
    @Test
    void driftThatAffectsBothSidesCancelsOut() {
        assertThat(Ratio.of(List.of(1.0, 4.0, 9.0), List.of(2.0, 8.0))).isEqualTo(new Ratio(0.5, 1));
    }

    @ParameterizedTest
    @CsvSource({"5, 2.571", "6, 2.447", "14, 2.145", "40, 2.021", "120, 1.980"})
    void quantilesAreThoseOfStudentsDistribution(int degrees, double tabulated) {
        assertThat(Ratio.quantile(degrees)).isCloseTo(tabulated, within(0.01));
    }

    @Test
    void fewOrScatteredRoundsAreImprecise() {
        assertThat(Ratio.of(List.of(1.0), List.of(1.0)).isPrecise()).isFalse();
        Ratio scattered = Ratio.of(List.of(1.0, 2.0, 4.0), List.of(1.0, 1.0, 1.0));
        assertThat(scattered.mean()).isCloseTo(2, within(1e-9));
        assertThat(scattered.spread()).isCloseTo(5.59, within(0.01));
    }
}
