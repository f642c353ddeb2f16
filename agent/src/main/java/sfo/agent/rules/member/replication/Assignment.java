package sfo.agent.rules.member.replication;

import java.util.Optional;
import java.util.Set;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.Stopping;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ReplicaRecord;

/**
 * This appliance's role in a group, according to the local journal.
 *
 * @param active whether it serves the group under {@code claim}, and no saga is releasing it
 * @param unmirrored the volumes whose mirror an operator has disabled
 */
public record Assignment(
        GroupDefinition group,
        Claim claim,
        boolean active,
        Set<String> unmirrored,
        ReplicaRecord replicas,
        boolean shuttingDown) {
    /** Empty if the group was destroyed, or this appliance is not a member. */
    public static Optional<Assignment> of(GroupState journal, Member me, Stopping stopping) {
        boolean active = GroupRules.standing(journal, me.self(), me.boot()) == Standing.HOLDS
                && journal.openOperation().isEmpty();
        return journal.definition()
                .filter(group -> !journal.destroyed() && group.members().contains(me.self()))
                .map(group -> new Assignment(
                        group,
                        journal.claim(),
                        active,
                        journal.unmirrored(),
                        journal.replicas(),
                        stopping == Stopping.SYSTEM));
    }
}
