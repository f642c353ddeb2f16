package sfo.protocol.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TimingsTest {
    @Test
    void rejectsATimingThatIsNotShorter() {
        assertThatThrownBy(() -> Timings.require(Timings.PRIMARY_TIMEOUT, Timings.PRIMARY_TIMEOUT, "rule"))
                .isInstanceOf(IllegalStateException.class);
    }

    /** A member that runs an earlier release relies on these timings during a rolling upgrade. */
    @Test
    void keepsTheReleasedValues() {
        assertThat(Stream.of(Timings.PROOF_WINDOW, Timings.PRIMARY_TIMEOUT, Timings.WRITE_HOLD, Timings.PERMIT)
                        .map(Duration::toSeconds))
                .containsExactly(3L, 4L, 10L, 15L);
        assertThat(Timings.leaseWait(Duration.ofSeconds(5))).isEqualTo(Duration.ofMillis(6_250));
        assertThat(Timings.leaseWait(Duration.ofSeconds(4))).isEqualTo(Duration.ofMillis(5_200));
        assertThat(Timings.leaseWait(Duration.ofSeconds(2))).isEqualTo(Duration.ofMillis(2_600));
    }
}
