package sfo.protocol.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ExpiryTest {
    private static final Duration MONTH = Duration.ofDays(30);

    private static Instant day(int number) {
        return Instant.EPOCH.plus(Duration.ofDays(number));
    }

    private static List<Instant> daily(int first, int last, int... more) {
        return IntStream.concat(IntStream.rangeClosed(first, last), IntStream.of(more))
                .mapToObj(ExpiryTest::day)
                .toList();
    }

    @Test
    void regularRunsExpireOnTime() {
        assertThat(Expiry.olderThan(MONTH, daily(1, 32), day(33))).containsExactlyInAnyOrder(day(1), day(2));
    }

    @Test
    void aJumpCountsAsOneInterval() {
        assertThat(Expiry.olderThan(MONTH, daily(1, 20), day(400))).isEmpty();
        assertThat(Expiry.olderThan(MONTH, daily(1, 20, 400, 401), day(402))).isEmpty();
        assertThat(Expiry.olderThan(MONTH, daily(1, 1), day(400))).isEmpty();
        assertThat(Expiry.olderThan(MONTH, daily(1, 2), day(400))).isEmpty();
    }

    @Test
    void aJumpAfterALongerOutageExpiresNothing() {
        assertThat(Expiry.olderThan(MONTH, daily(1000, 1010, 1), day(1400))).isEmpty();
    }

    @Test
    void aClockThatIsBehindExpiresNothing() {
        assertThat(Expiry.olderThan(MONTH, daily(400, 440), day(3))).isEmpty();
    }

    @Test
    void agingContinuesAfterAnOutage() {
        assertThat(Expiry.olderThan(MONTH, daily(400, 429, 1), day(430))).containsExactly(day(1));
    }
}
