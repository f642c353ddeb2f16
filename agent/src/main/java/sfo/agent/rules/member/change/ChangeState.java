package sfo.agent.rules.member.change;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.agent.rules.member.core.Stage;
import sfo.protocol.control.Answer;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;

/** The states of a request that creates or changes the definition. */
public sealed interface ChangeState extends Stage {
    /** Waiting for every voter to store the definition of a new group. */
    record Offering(GroupDefinition offered, Set<String> storedBy) implements ChangeState {}

    /**
     * Waiting for every member to store a definition with both the old and the new addresses.
     *
     * @param version the version of that definition
     */
    record Distributing(long version, Set<String> storedBy, List<FailoverInterface> previous, GroupDefinition target)
            implements ChangeState {}

    /** Waiting for a majority of both the old and the new voters to store the new quorum settings. */
    record Settling() implements ChangeState {}

    /**
     * The saga is changing the served resources to match {@code target}.
     *
     * @param previous the interfaces to define again if a change of address fails
     */
    record Adjusting(String id, GroupDefinition target, Optional<List<FailoverInterface>> previous)
            implements ChangeState {}

    /** Waiting for the new standby to learn that its replica is out of date. */
    record Announcing(String standby) implements ChangeState {}

    /** Waiting for a majority to store the change of standby, and then for the mirrors on {@code links} to end. */
    record Switching(String standby, List<String> links) implements ChangeState {}

    /**
     * The change is stored here, and its answer waits for the other members to store it.
     *
     * @param version the version that contains the change
     */
    record Replicating(GroupDefinition before, long version, List<String> missing, Answer answer)
            implements ChangeState {}
}
