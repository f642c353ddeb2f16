package sfo.agent.rules.member.serving;

import java.util.List;
import java.util.Optional;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.saga.Planner;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.plan.Resource;

/** Decides what a member prepares for a later start of its group. */
public final class StandbyRules {
    private StandbyRules() {}

    /**
     * The resources to keep prepared, in their order. There is no list during an operation, because its steps may be about
     * to use what was prepared.
     */
    public static Optional<List<Resource>> toPrepare(Member me, GroupState journal) {
        if (journal.openOperation().isPresent()) {
            return Optional.empty();
        }
        return Optional.of(journal.definition()
                .filter(group -> !journal.destroyed() && journal.servingSaga().isEmpty())
                .filter(group -> group.members().contains(me.self())
                        && !group.isSpare(me.self())
                        && !group.maintenance().contains(me.self()))
                .map(group -> resources(me, group))
                .orElse(List.of()));
    }

    /** The failover interface is left out, because it would keep an administrator from adding its NIC to a bridge or bond. */
    private static List<Resource> resources(Member me, GroupDefinition group) {
        return Planner.resources(group, me.self(), volume -> me.mounts().of(me.group(), volume)).stream()
                .filter(resource -> resource instanceof Resource.GroupHost || resource.isServer())
                .toList();
    }
}
