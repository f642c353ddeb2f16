package sfo.agent.rules;

import java.util.List;
import java.util.Map;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;

/** Decisions of the active appliance about the other members' replicas. */
public final class ReplicaRules {
    private ReplicaRules() {}

    /**
     * The members that have not yet reported the volume as up to date on the primary's current link. A shared disk can have
     * several.
     *
     * @param reported the states in each member's last heartbeat
     */
    public static List<String> unconfirmed(
            GroupDefinition group, String self, MirrorState primary, Map<String, List<MirrorState>> reported) {
        return group.members().stream()
                .filter(member -> !member.equals(self))
                .filter(member -> reported.getOrDefault(member, List.of()).stream()
                        .noneMatch(replica -> confirms(replica, primary)))
                .toList();
    }

    private static boolean confirms(MirrorState replica, MirrorState primary) {
        return replica.volume().equals(primary.volume())
                && replica.link().equals(primary.link())
                && replica.role() == MirrorState.Role.SECONDARY
                && replica.sync() == MirrorState.Sync.REPLICATING;
    }
}
