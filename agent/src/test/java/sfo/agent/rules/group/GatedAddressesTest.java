package sfo.agent.rules.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MacChoice;

class GatedAddressesTest {
    private static final Cidr V4 = Cidr.parse("10.77.0.100/24");
    private static final Cidr V6 = Cidr.parse("fd77::100/64");

    private static GroupState group(String name, Cidr address, String... members) {
        MacChoice mac = new MacChoice(MacChoice.Kind.NONE, Optional.empty());
        FailoverInterface slot = new FailoverInterface("fo0", List.of(address), mac, List.of(), List.of(), Map.of());
        GroupDefinition definition =
                new GroupDefinition(name, 1, members[0], List.of(members), List.of(slot), List.of(), List.of());
        return GroupState.EMPTY.apply(new GroupEvent.Defined(1, definition, Instant.EPOCH));
    }

    @Test
    void everyMemberGatesTheAddressesOfItsOwnGroups() {
        Map<String, GroupState> states = Map.of("g", group("g", V4, "a", "b"), "h", group("h", V6, "c", "b"));
        assertThat(GatedAddresses.of("b", states.keySet(), states)).contains(Set.of(V4, V6));
        assertThat(GatedAddresses.of("a", states.keySet(), states)).contains(Set.of(V4));
    }

    @Test
    void destroyedGroupIsNotGated() {
        GroupState destroyed = group("g", V4, "a", "b").apply(new GroupEvent.Destroyed(2, Instant.EPOCH));
        assertThat(GatedAddresses.of("a", List.of("g"), Map.of("g", destroyed))).contains(Set.of());
    }

    @Test
    void gateIsUnchangedUntilEveryGroupIsRead() {
        assertThat(GatedAddresses.of("a", List.of("g", "h"), Map.of("g", group("g", V4, "a", "b"))))
                .isEmpty();
    }
}
