package sfo.agent.rules.group;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.protocol.model.ResyncProgress.comparing;
import static sfo.protocol.model.ResyncProgress.copying;

import org.junit.jupiter.api.Test;

class ResyncRateTest {
    private static final long SECOND = 1_000_000_000;
    private static final long TOTAL = 1_000_000;

    /** 100 bytes a second for 30 s. */
    private static ResyncRate steady() {
        ResyncRate rate = ResyncRate.NONE;
        for (long second = 0; second <= 30; second++) {
            rate = rate.after(copying(100 * second, TOTAL), second * SECOND);
        }
        return rate;
    }

    @Test
    void thereIsNoRateUntilTheSamplesSpanEnoughTime() {
        ResyncRate first = ResyncRate.NONE.after(copying(5000, TOTAL), 0);
        assertThat(ResyncRate.NONE.bytesPerSecond()).isZero();
        assertThat(first.bytesPerSecond()).isZero();
        assertThat(first.after(copying(6000, TOTAL), SECOND / 100).bytesPerSecond())
                .isZero();
        assertThat(first.after(copying(6000, TOTAL), 2 * SECOND).bytesPerSecond())
                .isEqualTo(500);
    }

    @Test
    void aStallLowersTheRateToZeroWithinTheWindow() {
        assertThat(steady().bytesPerSecond()).isEqualTo(100);
        ResyncRate halfway = steady().after(copying(3000, TOTAL), 35 * SECOND);
        assertThat(halfway.bytesPerSecond()).isEqualTo(50);
        assertThat(halfway.after(copying(3000, TOTAL), 40 * SECOND).bytesPerSecond())
                .isZero();
    }

    @Test
    void anotherPhaseOrARestartIsMeasuredAfresh() {
        assertThat(steady().after(comparing(9000, TOTAL), 31 * SECOND).bytesPerSecond())
                .isZero();
        ResyncRate restarted = steady().after(copying(0, TOTAL), 31 * SECOND);
        assertThat(restarted.after(copying(7, TOTAL), 32 * SECOND).bytesPerSecond())
                .isEqualTo(7);
    }
}
