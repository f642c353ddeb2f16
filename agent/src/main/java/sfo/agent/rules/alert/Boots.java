package sfo.agent.rules.alert;

import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * The boot identities with which an appliance has answered. A machine never returns to an earlier boot, so if one comes
 * back, two machines share the appliance's address and keys.
 *
 * @param seen the newest first
 * @param returnedAt when an earlier one last came back, in nanoseconds of a monotonic clock
 */
public record Boots(List<String> seen, OptionalLong returnedAt) {
    public static final Boots NONE = new Boots(List.of(), OptionalLong.empty());

    private static final int KEPT = 8;

    /** The two machines take turns only as often as the neighbours' ARP entries change. */
    private static final Duration REPORTED = Duration.ofHours(1);

    public Boots after(String boot, long now) {
        return new Boots(
                Stream.concat(Stream.of(boot), seen.stream())
                        .distinct()
                        .limit(KEPT)
                        .toList(),
                seen.indexOf(boot) > 0 ? OptionalLong.of(now) : returnedAt);
    }

    public boolean isDuplicated(long now) {
        return returnedAt.isPresent() && now - returnedAt.getAsLong() < REPORTED.toNanos();
    }
}
