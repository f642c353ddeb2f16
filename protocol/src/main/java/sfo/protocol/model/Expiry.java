package sfo.protocol.model;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Decides what is older than a retention period, without trusting any one reading of the clock. An age is the sum of the
 * intervals between the recorded times. A clock that jumps shows as the latest or the longest interval, so those two
 * count for no more than a usual interval.
 */
public final class Expiry {
    /** A time that is further ahead than this was recorded by a wrong clock, or is being judged by one. */
    private static final Duration AHEAD = Duration.ofDays(1);

    private Expiry() {}

    /** Whether the time is too far ahead to be compared with others. What was recorded then is neither counted nor deleted. */
    public static boolean isAhead(Instant time, Instant now) {
        return time.isAfter(now.plus(AHEAD));
    }

    /** @param times when a recurring job ran. The result is a subset */
    public static Set<Instant> olderThan(Duration period, Collection<Instant> times, Instant now) {
        List<Instant> readings = Stream.concat(Stream.of(now), times.stream().filter(now::isAfter))
                .distinct()
                .sorted(Comparator.reverseOrder())
                .toList();
        List<Duration> intervals = IntStream.range(1, readings.size())
                .mapToObj(i -> Duration.between(readings.get(i), readings.get(i - 1)))
                .toList();
        if (intervals.size() < 2) {
            return Set.of();
        }
        List<Duration> sorted = intervals.stream().sorted().toList();
        Duration usual = sorted.get((sorted.size() - 1) / 2);
        int longest = intervals.indexOf(sorted.get(sorted.size() - 1));
        Set<Instant> expired = new HashSet<>();
        Duration age = Duration.ZERO;
        for (int i = 0; i < intervals.size(); i++) {
            boolean doubtful = (i == 0 || i == longest) && intervals.get(i).compareTo(usual) > 0;
            age = age.plus(doubtful ? usual : intervals.get(i));
            if (age.compareTo(period) > 0) {
                expired.add(readings.get(i + 1));
            }
        }
        return Collections.unmodifiableSet(expired);
    }
}
