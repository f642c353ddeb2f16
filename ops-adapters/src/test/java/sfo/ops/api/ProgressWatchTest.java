package sfo.ops.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

/** The tests use virtual time, and a call with a deadline of 30 s. */
class ProgressWatchTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final long MIB = 1 << 20;

    private final Call plain = new Call("", 30 * SECOND, line -> {});
    private long now;

    private Call counting(LongUnaryOperator bytesAtSecond) {
        return plain.whileProgressing(() -> bytesAtSecond.applyAsLong(now / SECOND));
    }

    private boolean finishes(Call call, double seconds) throws InterruptedException {
        long end = now + (long) (seconds * SECOND);
        return new ProgressWatch(call, () -> now).await(nanos -> {
            now = Math.min(end, now + nanos);
            return now == end;
        });
    }

    @Test
    void slowWorkFinishesAndLeavesTheCallerTime() throws InterruptedException {
        assertThat(finishes(counting(second -> second / 20 * MIB).withTag("other"), 86_401))
                .isTrue();
        assertThat(plain.nanosLeftAt(now)).isEqualTo(29 * SECOND);
    }

    @Test
    void workThatHangsFailsOneLimitAfterItsLastProgress() throws InterruptedException {
        assertThat(finishes(counting(second -> Math.min(second, 100) * MIB), 1000))
                .isFalse();
        assertThat(now).isEqualTo(130 * SECOND);
    }

    @Test
    void probesAreNoProgress() throws InterruptedException {
        assertThat(finishes(counting(second -> second * 8192), 1000)).isFalse();
        assertThat(now).isEqualTo(30 * SECOND);
    }

    @Test
    void retriesOfABusyCommandEnd() throws InterruptedException {
        Call call = counting(second -> second * MIB);
        for (int attempt = 0; finishes(call, 5.5); attempt++) {
            assertThat(attempt).isLessThan(100);
        }
    }

    @Test
    void aBoundedCallIgnoresProgress() {
        assertThat(counting(second -> second * MIB).atMost(Duration.ofDays(1)).watchesProgress())
                .isFalse();
    }
}
