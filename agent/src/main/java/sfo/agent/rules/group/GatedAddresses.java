package sfo.agent.rules.group;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.protocol.model.Cidr;

/** Selects the failover addresses that an appliance's own network stack must not use. */
public final class GatedAddresses {
    private GatedAddresses() {}

    /**
     * The addresses of all groups of which {@code self} is a member. Empty until every known group has been read from
     * the journal, because a starting agent would otherwise unblock the addresses of groups that it has not read yet.
     */
    public static Optional<Set<Cidr>> of(String self, Collection<String> known, Map<String, GroupState> states) {
        if (!states.keySet().containsAll(known)) {
            return Optional.empty();
        }
        return Optional.of(states.values().stream()
                .filter(state -> !state.destroyed())
                .flatMap(state -> state.definition().stream())
                .filter(group -> group.agreed().stream()
                        .anyMatch(terms -> terms.members().contains(self)))
                .flatMap(group -> group.interfaces().stream())
                .flatMap(slot -> slot.addresses().stream())
                .collect(Collectors.toSet()));
    }
}
