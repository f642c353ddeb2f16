package sfo.ops.volume.qemu.facts;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class StallWatchTest {
    private static final long SECOND = 1_000_000_000L;

    private final StallWatch watch = new StallWatch();

    @Test
    void slowProgressAndIdlenessAreNoStall() {
        for (int i = 0; i < 20; i++) {
            assertThat(watch.sample("one", Math.min(i, 10), i < 10, i * SECOND)).isFalse();
        }
    }

    @Test
    void reconnectingIsNoProgress() {
        for (int i = 0; i <= 4; i++) {
            assertThat(watch.sample("socket " + i, 1000L + i, true, i * SECOND)).isEqualTo(i == 4);
        }
    }

    @Test
    void onlyARepeatedStallPostponesTheResync() {
        for (int start : List.of(0, 20)) {
            watch.reset();
            watch.sample("one", 5, true, start * SECOND);
            assertThat(watch.sample("one", 5, true, (start + 4) * SECOND)).isTrue();
            assertThat(watch.whyPause((start + 10) * SECOND).isPresent()).isEqualTo(start > 0);
        }
        assertThat(watch.whyPause(90 * SECOND)).isEmpty();
        watch.endPause();
        assertThat(watch.whyPause(30 * SECOND)).isEmpty();
    }

    @Test
    void theFirstRequestAfterAnIdleTimeMayWaitForASpinUp() {
        watch.sample("one", 5, false, 0);
        for (int i = 0; i <= 34; i++) {
            assertThat(watch.sample("one", 6, true, (600 + i) * SECOND)).isEqualTo(i == 34);
        }
    }

    @Test
    void thePauseAfterFailuresGrowsToItsLimitAndEndsWithASuccess() {
        StallWatch watch = new StallWatch();
        long now = -50 * SECOND;
        assertThat(watch.whyPause(now)).isEmpty();
        for (int seconds : List.of(0, 1, 2, 4, 8, 16, 30, 30)) {
            watch.onResyncFailed(now);
            assertThat(watch.whyPause(now + Math.max(0, seconds * SECOND - 1)).isPresent())
                    .isEqualTo(seconds > 0);
            now += seconds * SECOND;
            assertThat(watch.whyPause(now)).isEmpty();
        }
        watch.forgetFailures();
        watch.onResyncFailed(now);
        assertThat(watch.whyPause(now)).isEmpty();
    }
}
