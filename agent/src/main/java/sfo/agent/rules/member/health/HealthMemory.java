package sfo.agent.rules.member.health;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import sfo.agent.rules.health.Ladder;
import sfo.protocol.model.Fault;

/**
 * The in-memory state of the health checks. Times are by the monotonic clock.
 *
 * @param term the serving saga that the results are about; empty while nothing is served
 * @param faults the faults found; empty until the first probe result for {@code term}
 * @param seenAt when each resource's fault was first reported
 * @param repairs the recent repairs, oldest first
 * @param unservedSince when this appliance began to own the claim without serving the group; kept when {@code term}
 *     changes
 * @param inspectAt the earliest time of the next inspection
 */
public record HealthMemory(
        Optional<String> term,
        Optional<List<Fault>> faults,
        Map<String, Long> seenAt,
        List<Repair> repairs,
        boolean repairing,
        OptionalLong unservedSince,
        Inspection inspection,
        long inspectAt) {
    static final HealthMemory EMPTY = fresh(0);

    public static HealthMemory fresh(long nanos) {
        return new HealthMemory(
                Optional.empty(),
                Optional.empty(),
                Map.of(),
                List.of(),
                false,
                OptionalLong.empty(),
                Inspection.NONE,
                nanos + Ladder.REINSPECTION.toNanos());
    }

    HealthMemory withFaults(
            Optional<String> term,
            Optional<List<Fault>> faults,
            Map<String, Long> seenAt,
            List<Repair> repairs,
            boolean repairing) {
        return new HealthMemory(term, faults, seenAt, repairs, repairing, unservedSince, inspection, inspectAt);
    }

    HealthMemory withUnservedSince(OptionalLong since) {
        return new HealthMemory(term, faults, seenAt, repairs, repairing, since, inspection, inspectAt);
    }

    HealthMemory withInspection(Inspection last, long nextAt) {
        return new HealthMemory(term, faults, seenAt, repairs, repairing, unservedSince, last, nextAt);
    }

    public record Repair(String resource, long at) {}
}
