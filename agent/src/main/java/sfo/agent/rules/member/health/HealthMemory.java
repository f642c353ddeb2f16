package sfo.agent.rules.member.health;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.model.Fault;

/**
 * Times are by the monotonic clock.
 *
 * @param term the serving saga that the results are about; empty while nothing is served
 * @param faults empty before the first result of this term
 * @param seenAt by resource, when its fault was first reported
 * @param repairs the recent repairs, oldest first
 */
public record HealthMemory(
        Optional<String> term,
        Optional<List<Fault>> faults,
        Map<String, Long> seenAt,
        List<Repair> repairs,
        boolean repairing) {
    public static final HealthMemory EMPTY =
            new HealthMemory(Optional.empty(), Optional.empty(), Map.of(), List.of(), false);

    public record Repair(String resource, long at) {}
}
