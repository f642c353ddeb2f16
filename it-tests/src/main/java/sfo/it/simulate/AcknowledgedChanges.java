package sfo.it.simulate;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ReasonCode;

/** Checks that an acknowledged change of the definition survives, unless its command said that it might not. */
final class AcknowledgedChanges {
    /** The definition that each one replaced in the journal of the appliance that made it. */
    private final Map<GroupDefinition, Optional<GroupDefinition>> parents = new HashMap<>();

    private final Map<GroupDefinition, Set<String>> storedBy = new HashMap<>();
    private final Set<GroupDefinition> promised = new HashSet<>();

    void onStored(String appliance, Optional<GroupDefinition> before, GroupDefinition stored) {
        storedBy.computeIfAbsent(stored, any -> new HashSet<>()).add(appliance);
        parents.putIfAbsent(stored, before);
    }

    /** Whether the request asks for a change, and the answer promises that it will last. */
    static boolean promises(OperatorRequest request, Answer answer) {
        return request instanceof OperatorRequest.Change
                && answer.exit() == ExitCode.DONE
                && !ReasonCode.CHANGE_NOT_REPLICATED.isIn(answer.reasons());
    }

    /** Fails at once if a member could take over without the change, because few schedules go on to do that. */
    void onPromised(GroupDefinition definition) {
        if (!storedBy.getOrDefault(definition, Set.of()).containsAll(definition.members())) {
            throw new World.Violation("change", "a change is reported as done, and a member has not stored it");
        }
        promised.add(definition);
    }

    /** A journal was lost, or an operator's decision has suspended the checks. */
    void forget() {
        promised.clear();
    }

    void check(String active, GroupDefinition served, boolean overridden) {
        // The promise is that every member has the change. A removed appliance can be made to serve by an override.
        promised.removeIf(definition -> overridden && !definition.members().contains(active));
        Set<GroupDefinition> lost = new HashSet<>(promised);
        for (Optional<GroupDefinition> each = Optional.of(served);
                each.isPresent() && !lost.isEmpty();
                each = parents.getOrDefault(each.get(), Optional.empty())) {
            lost.remove(each.get());
        }
        if (!lost.isEmpty()) {
            throw new World.Violation("change", active + " serves without " + lost.size() + " acknowledged changes");
        }
    }
}
