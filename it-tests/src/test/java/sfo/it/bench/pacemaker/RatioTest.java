package sfo.it.bench.pacemaker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import org.junit.jupiter.api.Test;

class RatioTest {
    @Test
    void driftThatAffectsBothSidesCancelsOut() {
        assertThat(Ratio.of(List.of(1.0, 4.0, 9.0), List.of(2.0, 8.0))).isEqualTo(new Ratio(0.5, 1));
    }

    @Test
    void fewOrScatteredRoundsAreImprecise() {
        assertThat(Ratio.of(List.of(1.0), List.of(1.0)).isPrecise()).isFalse();
        Ratio scattered = Ratio.of(List.of(1.0, 2.0, 4.0), List.of(1.0, 1.0, 1.0));
        assertThat(scattered.mean()).isCloseTo(2, within(1e-9));
        assertThat(scattered.spread()).isCloseTo(5.59, within(0.01));
    }
}
