package sfo.agent.rules.member;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;

/**
 * When replication to this appliance stopped, by both clocks. A mirror records only the wall-clock time, so an old loss
 * would look recent after the clock is set back.
 *
 * @param nanos by the recorded time of each loss, the same moment on the monotonic clock
 */
public record ReplicationEnds(Map<Instant, Long> nanos) {
    static final ReplicationEnds NONE = new ReplicationEnds(Map.of());

    private static final Duration TOLERANCE = Duration.ofMillis(500);

    /** A loss keeps the time that it was given when it was first reported. */
    ReplicationEnds updated(List<MirrorState> mirrors, Moment now) {
        Map<Instant, Long> next = new HashMap<>();
        mirrors.stream()
                .filter(state -> state.sync() == Sync.LOST || state.sync() == Sync.CLEAN)
                .flatMap(state -> state.since().stream())
                .forEach(since -> {
                    long age = Math.max(0, Duration.between(since, now.wall()).toNanos());
                    next.put(since, nanos.getOrDefault(since, now.nanos() - age));
                });
        return new ReplicationEnds(Map.copyOf(next));
    }

    /** Whether a loss is older than the wall clock says. */
    boolean isClockSetBack(Moment now) {
        return nanos.entrySet().stream()
                .anyMatch(end -> Duration.ofNanos(now.nanos() - end.getValue())
                                .minus(Duration.between(end.getKey(), now.wall()))
                                .compareTo(TOLERANCE)
                        > 0);
    }
}
