package sfo.agent.rules.group;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.ResyncProgress;

/** Tells an operator for how long a change of the standby reduces redundancy. */
public final class RedundancyRules {
    /** The time after which a resync's rate is steady enough for an estimate. */
    private static final Duration MEASURED = Duration.ofSeconds(10);

    private RedundancyRules() {}

    /**
     * Describes how long redundancy is reduced; empty until that can be estimated.
     *
     * @param elapsed the time since the change began
     */
    public static Optional<String> report(GroupViews.Known known, String self, String standby, Duration elapsed) {
        GroupDefinition group = known.state().definition().orElseThrow();
        Map<String, List<MirrorState>> all = new HashMap<>(known.replicas());
        all.put(self, known.mirrors());
        String active = known.state().claim().appliance();
        List<MirrorState> primaries = all.getOrDefault(active, List.of());
        List<MirrorState> behind = primaries.stream()
                .filter(state -> state.sync() != MirrorState.Sync.REPLICATING
                        || !ReplicaRules.unconfirmed(group, active, state, all).isEmpty())
                .toList();
        if (!primaries.isEmpty() && behind.isEmpty() && group.standbyOf(active).equals(Optional.of(standby))) {
            return Optional.of("Its replicas are up to date; redundancy was reduced for at most "
                    + duration(elapsed.plusSeconds(1)));
        }
        if (elapsed.compareTo(MEASURED) < 0) {
            return Optional.empty();
        }
        List<Optional<Duration>> left = behind.stream()
                .map(state -> state.resync().flatMap(ResyncProgress::timeLeft))
                .toList();
        boolean compares = behind.stream()
                .flatMap(state -> state.resync().stream())
                .anyMatch(resync -> resync.phase().equals(ResyncProgress.COMPARING));
        String estimate = left.stream()
                .flatMap(Optional::stream)
                .max(Comparator.naturalOrder())
                .filter(longest -> left.stream().allMatch(Optional::isPresent))
                .map(longest -> (compares ? ", in at least " : ", in about ") + duration(longest))
                .orElse("; there is no estimate yet");
        return Optional.of("Redundancy is reduced, and no failover is possible, until the resync finishes" + estimate
                + ". To follow it, run: sfo volume show " + group.name());
    }

    private static String duration(Duration time) {
        return time.toSeconds() < 120
                ? time.toSeconds() + " s"
                : time.toMinutes() < 120
                        ? time.toMinutes() + " min"
                        : time.toHours() + " h " + time.toMinutesPart() + " min";
    }
}
