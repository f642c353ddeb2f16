package sfo.it.simulate;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import sfo.agent.rules.group.GroupRules;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.peer.GroupMessage;

/** Counts the votes as the voters send them, independently of the candidate's own count. */
final class GrantedVotes {
    private final Map<Claim, Set<String>> granted = new HashMap<>();
    private final List<String> invalid = new ArrayList<>();

    void onSent(GroupMessage message) {
        if (message instanceof GroupMessage.Acknowledge answer
                && answer.highest().equals(answer.proposed())) {
            voters(answer.proposed()).add(answer.from());
        }
    }

    /** Called when a failover without an override starts. */
    void onElected(GroupDefinition group, Claim claim) {
        if (!GroupRules.suffice(group, voters(claim))) {
            invalid.add(claim.tag() + " was granted only by " + voters(claim));
        }
    }

    /**
     * Fails if a claim was used without a majority. Called at the end of a schedule, so that any other violation caused
     * by that claim is reported first.
     */
    void check() {
        if (!invalid.isEmpty()) {
            throw new World.Violation("majority", String.join("; ", invalid));
        }
    }

    private Set<String> voters(Claim claim) {
        return granted.computeIfAbsent(claim, any -> new TreeSet<>(Set.of(claim.appliance())));
    }
}
