package sfo.ops.volume.qemu.facts;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class RetryPauseTest {
    private static final long SECOND = 1_000_000_000L;

    @Test
    void thePauseGrowsToItsLimitAndEndsWithASuccess() {
        RetryPause retries = new RetryPause();
        long now = -50 * SECOND;
        assertThat(retries.shouldPause(now)).isFalse();
        for (int seconds : List.of(0, 1, 2, 4, 8, 16, 30, 30)) {
            retries.onFailure(now);
            assertThat(retries.shouldPause(now + Math.max(0, seconds * SECOND - 1)))
                    .isEqualTo(seconds > 0);
            now += seconds * SECOND;
            assertThat(retries.shouldPause(now)).isFalse();
        }
        retries.reset();
        retries.onFailure(now);
        assertThat(retries.shouldPause(now)).isFalse();
    }
}
