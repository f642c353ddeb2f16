package sfo.protocol.model;

import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Changes of a group's definition that must preserve its targets and jobs. */
final class GroupChanges {
    private GroupChanges() {}

    static Stream<UnaryOperator<GroupDefinition>> all() {
        Terms leased = new Terms(List.of("w"), Optional.of(new Lease(5)));
        return Stream.of(
                d -> d.above(9),
                d -> d.withInterfaces(List.of()),
                d -> d.withVolumes(List.of()),
                d -> d.withShares(List.of()),
                d -> d.on(leased),
                d -> d.towards(leased),
                d -> d.towards(leased).settled(),
                d -> d.withLease(Optional.of(new Lease(5))));
    }
}
