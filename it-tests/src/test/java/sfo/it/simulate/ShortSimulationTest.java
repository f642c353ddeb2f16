package sfo.it.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A few schedules from every range of seeds, for the quick tier. */
class ShortSimulationTest {
    @ParameterizedTest
    @ValueSource(
            longs = {
                1,
                World.FIRST_WITH_MOVES,
                World.FIRST_WITH_SPARES,
                World.FIRST_AUTOMATIC,
                World.FIRST_INTERRUPTED,
                World.FIRST_WITH_HEALTH_FAULTS,
                World.FIRST_WITH_ADMINISTRATOR,
                World.FIRST_WITH_ORDERLY_STOPS,
                World.FIRST_WITH_TIEBREAKER,
                // These end with a shutdown while the share hangs, and with one-way cuts.
                World.FIRST_WITH_TIEBREAKER + 32,
                World.FIRST_WITH_TIEBREAKER + 128,
                World.FIRST_WITH_TIEBREAKER + 160
            })
    void theInvariantsHold(long firstSeed) {
        assertThat(Simulation.search(new Rules(), firstSeed, 5, new Tally()).flatMap(Simulation.Result::violation))
                .isEmpty();
    }
}
