package sfo.agent.rules.readiness;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/**
 * The rules for a member in maintenance. Planned operations do not bring a group to it. A failover does, with a
 * warning, because the alternative is an outage.
 */
public final class MaintenanceRules {
    private MaintenanceRules() {}

    /**
     * Refuses a planned operation that would make {@code member} the active appliance or the home while it is in
     * maintenance.
     */
    public static List<Reason> barred(GroupDefinition group, String member) {
        return group.maintenance().contains(member) ? List.of(inMaintenance(member, Weight.BLOCKS, "")) : List.of();
    }

    /** The warnings for status, check and failover. */
    public static List<Reason> warnings(GroupDefinition group, String active) {
        return group.maintenance().stream()
                .map(member -> member.equals(active)
                        ? ReasonCode.IN_MAINTENANCE.warns(
                                member + " is in maintenance but is the active appliance; do not shut it down",
                                "to move the group away, run: sfo maintenance on " + member
                                        + "; to keep it there, run: sfo maintenance off " + member)
                        : inMaintenance(member, Weight.WARNS, "; only a failover brings the group to it"))
                .toList();
    }

    private static Reason inMaintenance(String member, Weight weight, String consequence) {
        return ReasonCode.IN_MAINTENANCE.as(
                weight,
                member + " is in maintenance" + consequence,
                "when the work is finished, run: sfo maintenance off " + member);
    }

    /**
     * The members that can receive the group when {@code leaving} enters maintenance, best first. Spares come last.
     * Otherwise the home is preferred, followed by the other members in their defined order.
     */
    public static List<String> destinations(GroupDefinition group, String leaving) {
        return group.members().stream()
                .filter(member ->
                        !member.equals(leaving) && !group.maintenance().contains(member))
                .sorted(Comparator.comparing(group::isSpare).thenComparing(member -> !member.equals(group.home())))
                .toList();
    }

    /** Warns of settings that would interrupt clients while {@code member} is down, even if it is only a standby. */
    public static List<Reason> outages(GroupDefinition group, String member) {
        List<Reason> reasons = new ArrayList<>();
        if (group.gated() && group.voters().size() == 2 && group.tiebreaker().isEmpty()) {
            reasons.add(ReasonCode.MAINTENANCE_OUTAGE.warns(
                    "group " + group.name() + " has a lease and no witness, so it pauses while " + member + " is down",
                    "first add a witness or remove the lease; see: sfo group set -h"));
        }
        for (Volume volume : group.volumes()) {
            if (volume.kind().hasReplica() && !group.isSpare(member) && volume.onLinkLoss() == Volume.LinkLoss.BLOCK) {
                String name = group.name() + "/" + volume.name();
                reasons.add(ReasonCode.MAINTENANCE_OUTAGE.warns(
                        "writes to volume " + name + " block while " + member + " is down",
                        "first, on the active appliance, run: sfo volume disable " + name));
            }
        }
        return reasons;
    }

    /** Puts each member of a new group into maintenance if it is in maintenance in any existing group. */
    public static GroupDefinition inherited(GroupDefinition created, List<GroupDefinition> existing) {
        GroupDefinition result = created;
        for (String member : created.members()) {
            if (existing.stream().anyMatch(group -> group.maintenance().contains(member))) {
                result = result.withMaintenance(member, true);
            }
        }
        return result;
    }
}
