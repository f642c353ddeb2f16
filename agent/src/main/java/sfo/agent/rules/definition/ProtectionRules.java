package sfo.agent.rules.definition;

import java.util.List;
import java.util.Optional;
import sfo.protocol.control.Requests;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Volume;

/** Decides which groups can have spares and automatic failover. An invalid definition throws {@link Invalid}. */
public final class ProtectionRules {

    private ProtectionRules() {}

    /** Returns {@code after} if its volumes suit its members, and automatic failover stays safe. */
    public static GroupDefinition checked(GroupDefinition before, GroupDefinition after) {
        lackingForTiebreaker(after).ifPresent(need -> {
            throw new Invalid("group", after.name(), "a group with a tie-breaker to have " + need);
        });
        for (Volume volume : after.mirroredVolumes()) {
            if (after.members().size() > 2 && !volume.hasManagedMirror()) {
                throw new Invalid(
                        "members",
                        String.join(", ", after.members()),
                        "two members, because only the built-in mirror and --engine drbd can move their replicas to a spare, and volume "
                                + volume.name() + " uses neither; for a third vote, run: sfo group set "
                                + after.name() + " --witness APPLIANCE");
            }
        }
        Optional<String> unsafe = before.lease().isPresent() && after.lease().isEmpty()
                ? Optional.of("it relies on the lease")
                : againstAutoFailover(after);
        if (after.autoFailover().isPresent() && unsafe.isPresent()) {
            throw new Invalid(
                    "group",
                    after.name(),
                    "automatic failover to be off for this change, because " + unsafe.get()
                            + "; first run: sfo group set " + after.name() + " --auto-failover off");
        }
        return after;
    }

    public static GroupDefinition withAutoFailover(GroupDefinition group, Optional<AutoFailover> setting) {
        setting.flatMap(on -> againstAutoFailover(group)).ifPresent(why -> {
            throw new Invalid(
                    "--auto-failover", "on", "a group in which it is safe, but " + why + "; see: sfo group set -h");
        });
        return group.withAutoFailover(setting);
    }

    /**
     * Why the definition does not allow automatic failover. Fence devices are not checked, because they are in each
     * appliance's own settings.
     */
    public static Optional<String> againstAutoFailover(GroupDefinition group) {
        int voters = group.members().size() + group.witnesses().size();
        if (!group.terms().hasThirdVote()) {
            return Optional.of("it needs a tie-breaker or three voters, and the group has " + voters);
        }
        for (Volume volume : group.mirroredVolumes()) {
            if (volume.bySnapshots() || volume.mirrorsAsynchronously()) {
                return Optional.of(
                        "it never accepts loss, and every failover of volume " + volume.name() + " loses writes");
            }
            if (!volume.hasManagedMirror()) {
                return Optional.of("a DRBD resource that was configured by hand can acknowledge writes to volume "
                        + volume.name() + " without its replica before an isolated appliance is stopped");
            }
        }
        return Optional.empty();
    }

    /**
     * Sets the volumes. When a group of three or more gets its first mirrored volume, only the home is listed as a
     * replica holder, so the active appliance then chooses a standby.
     */
    static GroupDefinition withVolumes(GroupDefinition d, List<Volume> volumes) {
        GroupDefinition changed = d.withVolumes(volumes);
        if (changed.mirroredVolumes().isEmpty()) {
            return d.replicas().isEmpty() ? changed : changed.withReplicas(List.of());
        }
        return d.members().size() > 2 && d.replicas().isEmpty() ? changed.withReplicas(List.of(d.home())) : changed;
    }

    /**
     * Updates the list of members that hold replicas after a membership change. A replacement member takes the list
     * position of the member that it replaces.
     */
    static GroupDefinition withHolders(GroupDefinition d, Requests.MembersChange c) {
        if (d.mirroredVolumes().isEmpty()
                || c.in().isEmpty()
                || (d.replicas().isEmpty() && c.out().isPresent())) {
            return d;
        }
        List<String> holders = d.replicaHolders().stream()
                .map(member -> c.out().equals(Optional.of(member)) ? c.in().get() : member)
                .toList();
        return holders.equals(d.replicas()) ? d : d.withReplicas(holders);
    }

    /** What a group with a tie-breaker must have, and this one lacks. */
    private static Optional<String> lackingForTiebreaker(GroupDefinition group) {
        if (group.tiebreaker().isEmpty()) {
            return Optional.empty();
        }
        if (group.members().size() != 2) {
            return Optional.of("exactly two members; three need none, so use --tiebreaker off");
        }
        if (!group.witnesses().isEmpty()) {
            return Optional.of("no witness; to replace one with the other, add --tiebreaker off or --no-witness "
                    + group.witnesses().get(0));
        }
        if (group.lease().isEmpty()) {
            return Optional.of("a lease; use --lease 3, or --tiebreaker off");
        }
        return group.sharedVolume().map(volume -> "no shared disk; for volume " + volume.name() + ", use a witness");
    }
}
