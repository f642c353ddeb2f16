package sfo.agent.rules.readiness;

import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.protocol.control.Views;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;

/**
 * Whether a failover is possible, as far as a group's status shows. The status does not probe the standby's NICs, tools or
 * fence device, so it can rule a failover out, but only {@code sfo check} can confirm one.
 */
public final class FailoverOutlook {
    private static final Set<Sync> UNUSABLE = EnumSet.of(Sync.SYNCING, Sync.INCONSISTENT, Sync.FAILED, Sync.NEW);
    private static final Set<Sync> BEHIND = EnumSet.of(Sync.SOLO, Sync.BLOCKED, Sync.OUTDATED);

    private FailoverOutlook() {}

    /** @param backups all config backups known on {@code self}; empty if they could not be listed */
    public static String of(Views.GroupView group, String self, Optional<List<Views.BackupView>> backups) {
        String active = group.claim().appliance();
        if (group.state() == Views.GroupState.WITNESS) {
            return "unknown on a witness";
        }
        if (group.state() == Views.GroupState.NEEDS_ATTENTION) {
            return "not ready: the group needs attention";
        }
        if (group.operation().isPresent()) {
            return "not possible while an operation is in progress";
        }
        if (group.claim().isNone() || (active.equals(self) && !group.servedHere())) {
            return "unknown while the group is not served";
        }
        List<String> standbys = group.definition().replicaHolders().stream()
                .filter(member -> group.servedHere() ? !member.equals(self) : member.equals(self))
                .toList();
        String check = (group.servedHere() ? "on " + String.join(" or ", standbys) + ", " : "") + "run: sfo check "
                + group.definition().name();
        // Refer to sfo check, which prints the command that forces a takeover if the active appliance has failed.
        String details = group.servedHere() ? "" : "; " + check;
        if (!active.equals(self) && group.definition().isSpare(self)) {
            return "not to this spare"
                    + group.definition()
                            .standbyOf(active)
                            .map(standby -> "; the standby is " + standby)
                            .orElse("") + details;
        }
        String blockers = group.reasons().stream()
                .filter(reason -> reason.weight() == Reason.Weight.BLOCKS)
                .map(Reason::code)
                .distinct()
                .collect(Collectors.joining(", "));
        if (!blockers.isEmpty()) {
            return "not ready: " + blockers + details;
        }
        List<Volume> replicated = group.definition().volumes().stream()
                .filter(volume -> volume.kind().hasReplica())
                .toList();
        for (Volume volume : replicated) {
            if (sync(group, volume).filter(UNUSABLE::contains).isPresent()) {
                return "not ready: the replica of " + volume.name() + " is not usable" + details;
            }
        }

        boolean backedUp = backups.orElse(List.of()).stream()
                .anyMatch(b -> b.good() && b.appliance().equals(active) && standbys.contains(b.keptBy()));
        if (!backedUp && backups.isPresent() && !group.servedHere()) {
            return "not ready: no valid config backup of " + active + details;
        }

        for (Volume volume : replicated) {
            if (volume.bySnapshots()
                    || volume.mirrorsAsynchronously()
                    || sync(group, volume).filter(BEHIND::contains).isPresent()) {
                return "would lose writes to " + volume.name() + "; " + check;
            }
        }
        boolean current = replicated.stream().allMatch(v -> sync(group, v).equals(Optional.of(Sync.REPLICATING)));
        return current && backedUp ? "no known obstacle; to confirm, " + check : "unknown; " + check;
    }

    private static Optional<Sync> sync(Views.GroupView group, Volume volume) {
        return group.mirrors().stream()
                .filter(mirror -> mirror.volume().equals(volume.name()))
                .map(MirrorState::sync)
                .findFirst();
    }
}
