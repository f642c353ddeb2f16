package sfo.agent.rules.readiness;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A response from an appliance.
 *
 * @param at the wall-clock time, for display and for comparison with other recorded times
 * @param nanos the time on this agent's monotonic clock; only this gives the age, because the wall clock may have been
 *     changed since
 */
public record PeerResponse(Instant at, long nanos) {
    public static Optional<PeerResponse> last(Stream<PeerResponse> signs) {
        return signs.reduce((one, other) -> one.isAfter(other.nanos()) ? one : other);
    }

    public boolean isAfter(long moment) {
        return nanos - moment > 0;
    }

    /** @param now the current time on the monotonic clock */
    public Duration age(long now) {
        return Duration.ofNanos(now - nanos);
    }
}
