package sfo.agent.rules.readiness;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Timings;

/**
 * When replication to this appliance stopped. A mirror records only the wall-clock time, so each loss is also dated on
 * the monotonic clock when it is first reported.
 *
 * @param nanos maps the wall-clock time of each loss to the same moment on the monotonic clock
 * @param beforeBoot whether a loss dates from an earlier boot
 * @param startedAt when this agent started, by the monotonic clock
 */
public record LossTimes(Map<Instant, Long> nanos, boolean beforeBoot, long startedAt) {
    private static final Duration CLOCK_TOLERANCE = Duration.ofMillis(500);

    public static LossTimes fresh(long startedAt) {
        return new LossTimes(Map.of(), false, startedAt);
    }

    /** The losses in {@code mirrors}. Those that are already known keep their monotonic time. */
    public LossTimes updated(Collection<MirrorState> mirrors, Instant wall, long now) {
        Map<Instant, Long> next = new HashMap<>();
        boolean earlier = false;
        for (MirrorState mirror : mirrors) {
            if (mirror.sync() == Sync.LOST || mirror.sync() == Sync.CLEAN) {
                earlier |= mirror.earlier();
                mirror.since().ifPresent(since -> {
                    long age = Math.max(0, Duration.between(since, wall).toNanos());
                    next.put(since, nanos.getOrDefault(since, now - age));
                });
            }
        }
        return new LossTimes(Map.copyOf(next), earlier, startedAt);
    }

    /**
     * Whether the times at which replication stopped can be compared with a probe that began at {@code probedAt}
     * (ADR 0006). After a reboot, or after the clock was set back, an old loss could look recent.
     */
    public boolean areTrustworthy(Instant probedAt, Instant wall, long now) {
        return !beforeBoot
                && nanos.entrySet().stream().allMatch(loss -> {
                    Duration setBack =
                            Duration.ofNanos(now - loss.getValue()).minus(Duration.between(loss.getKey(), wall));
                    return setBack.compareTo(CLOCK_TOLERANCE) <= 0
                            && !loss.getKey().isAfter(probedAt.plus(Timings.PROOF_WINDOW));
                });
    }

    /**
     * Whether a probe that began at {@code probedAt} would vouch for a loss from before this agent started. It must not,
     * because the previous agent may have announced a shutdown, after which the primary holds no writes back.
     */
    public boolean wouldVouchForEarlierAgent(Instant probedAt) {
        return nanos.entrySet().stream()
                .anyMatch(loss -> loss.getValue() - startedAt < 0
                        && !probedAt.isAfter(loss.getKey().plus(Timings.PROOF_WINDOW)));
    }

    /** Whether a probe that began at {@code probedAt} could vouch for a loss at the moment when this agent started. */
    public boolean isJustAfterStart(Instant probedAt, Instant wall, long now) {
        Duration afterStart = Duration.ofNanos(now - startedAt).minus(Duration.between(probedAt, wall));
        return afterStart.compareTo(Timings.PROOF_WINDOW) <= 0;
    }

    /** Whether the loss times in freshly read mirror states can be compared with the probe's time. */
    public static boolean areTrustworthy(Collection<MirrorState> mirrors, Instant probedAt, Instant wall) {
        return fresh(0).updated(mirrors, wall, 0).areTrustworthy(probedAt, wall, 0);
    }
}
