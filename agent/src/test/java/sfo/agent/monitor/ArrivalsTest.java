package sfo.agent.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ArrivalsTest {
    private static final long HOUR = 3_600_000;

    private final Arrivals arrivals = new Arrivals();

    @Test
    void awaitsAnApplianceThatHasJustJoined() {
        arrivals.onObserved(List.of("a"), List.of(), 0);
        arrivals.onObserved(List.of("a", "w"), List.of("w"), HOUR);

        assertThat(arrivals.isAwaited("w", HOUR + 29_000)).isTrue();
        assertThat(arrivals.isAwaited("w", HOUR + 30_000)).isFalse();
    }

    @Test
    void doesNotAwaitOneThatWasUp() {
        arrivals.onObserved(List.of("a"), List.of(), 0);
        arrivals.onObserved(List.of("a"), List.of("a"), 1_000);

        assertThat(arrivals.isAwaited("a", 1_000)).isFalse();
    }
}
