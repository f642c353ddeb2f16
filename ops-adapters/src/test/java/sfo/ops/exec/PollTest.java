package sfo.ops.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

class PollTest {
    private final Call patient = Call.within(Duration.ofMinutes(1));
    private final Call expired = Call.within(Duration.ZERO);

    @Test
    void testsUntilTheConditionHolds() throws Exception {
        var tests = new AtomicInteger();
        Poll.QUICKLY.until(patient, "counting", () -> tests.incrementAndGet() == 3);
        assertThat(tests).hasValue(3);
    }

    @Test
    void testsOnceEvenAfterTheDeadline() throws Exception {
        assertThat(Poll.QUICKLY.within(expired, () -> true)).isTrue();
        assertThat(Poll.QUICKLY.within(expired, () -> false)).isFalse();
        assertThatThrownBy(() -> Poll.QUICKLY.until(expired, "waiting", () -> false))
                .isInstanceOf(HostException.class);
    }

    @Test
    void anInterruptEndsTheWaitAndStaysSet() {
        Thread.currentThread().interrupt();
        try {
            assertThatThrownBy(() -> Poll.QUICKLY.within(patient, () -> false))
                    .hasCauseInstanceOf(InterruptedException.class);
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }
}
