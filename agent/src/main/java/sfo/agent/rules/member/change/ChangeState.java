package sfo.agent.rules.member.change;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.agent.rules.member.core.Stage;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;

/** The states of a request that creates or changes the definition. */
public sealed interface ChangeState extends Stage {
    /** Every voter must store the definition of a new group. */
    record Offering(GroupDefinition offered, Set<String> storedBy) implements ChangeState {}

    /**
     * Every member must store a definition with both the old and the new addresses.
     *
     * @param version the version of that definition
     */
    record Distributing(long version, Set<String> storedBy, List<FailoverInterface> previous, GroupDefinition target)
            implements ChangeState {}

    /** A majority of the old and of the new voters must store the new quorum settings. */
    record Settling() implements ChangeState {}

    /**
     * The saga is changing the served resources to match {@code target}.
     *
     * @param previous the interfaces to define again if a change of address fails
     */
    record Adjusting(String id, GroupDefinition target, Optional<List<FailoverInterface>> previous)
            implements ChangeState {}

    /** The new standby must learn that its replica is out of date. */
    record Announcing(String standby) implements ChangeState {}

    /** A majority must store the new standby, and then the mirrors on {@code links} must end. */
    record Switching(String standby, List<String> links) implements ChangeState {}
}
