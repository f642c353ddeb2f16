package sfo.agent.rules.group;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import sfo.agent.rules.readiness.AccountRules;
import sfo.agent.rules.readiness.VoteRules;
import sfo.protocol.control.Views.PassedCheck;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/**
 * Decides which areas {@code sfo check} lists as passed. An area passes only if its checks apply to the group, ran to the end
 * in this appliance's role, and found nothing, not even a warning.
 */
public final class PassedChecks {
    /** An area, and the prefixes of the reason codes that its checks report. */
    private enum Area {
        BACKUP("config backup", "NO-BACKUP", "BACKUP-"),
        REPLICAS(
                "replicas",
                "MIRROR-",
                "REPLICA",
                "BY-SNAPSHOTS",
                "DRBD-",
                "DISK-",
                "ZFS-",
                "VOLUME-",
                "BACKING-",
                "CHILD-"),
        NETWORK("network", "NIC-", "MAC-", "MTU-", "PATH-MTU", "GATE", "TAKEN-HERE", "NOT-SERVED"),
        TOOLS("tools", "ADAPTER-LACKS", "UPGRADE-NEEDED"),
        ACCOUNTS("accounts", "ACCOUNT"),
        SHARES("shares", "NOT-SERVED", "RESOURCE-OFFLINE", "SHARE-", "NFS-"),
        BOOT("boot settings", "STARTED-AT-BOOT"),
        CERTIFICATES("certificates", "CERTIFICATE-"),
        QUORUM("quorum", "MEMBER-SILENT", "WITNESS-", "TERMS-CHANGE", "NO-MAJORITY", "WRITES-HELD"),
        FENCING("fencing", "FENCE-", "LEASE-");

        private final String label;
        private final String codes;

        Area(String label, String... prefixes) {
            this.label = label;
            this.codes = "(" + String.join("|", prefixes) + ").*";
        }
    }

    private final List<Reason> reasons;
    private final List<PassedCheck> passed = new ArrayList<>();

    private PassedChecks(List<Reason> reasons) {
        this.reasons = reasons;
    }

    /**
     * @param surveyed the members that answered the survey
     * @param fenceable the appliances for which {@code self} has a fence device
     * @param reasons everything that the check found
     */
    public static List<PassedCheck> of(
            GroupViews.Known known, String self, List<String> surveyed, List<String> fenceable, List<Reason> reasons) {
        GroupDefinition group = known.state().definition().orElseThrow();
        if (!group.members().contains(self)) {
            return List.of();
        }
        PassedChecks checks = new PassedChecks(reasons);
        boolean active = known.standing() == GroupRules.Standing.HOLDS;
        // The active appliance checks every member; a standby checks whether it could take over itself.
        List<String> subjects = active ? group.members() : List.of(self);
        boolean complete = surveyed.containsAll(subjects) && !ReasonCode.CHECK_INCOMPLETE.isIn(reasons);
        if (complete) {
            checks.surveyed(known, group, self, subjects, active);
        }
        if (!group.mirroredVolumes().isEmpty()) {
            checks.passed.add(new PassedCheck(
                    "replica rule", VoteRules.describe(group, known.state().replicas())));
        }
        checks.add(Area.BOOT, self + " does not start the group's resources itself");
        if (active) {
            checks.onActive(known, group, self, complete);
        } else {
            checks.onStandby(group, self, known.state().claim().appliance(), fenceable);
        }
        return List.copyOf(checks.passed);
    }

    private void surveyed(
            GroupViews.Known known, GroupDefinition group, String self, List<String> subjects, boolean active) {
        List<String> volumes = group.volumes().stream().map(Volume::name).toList();
        // A standby always assesses every replica. The active appliance has done so only if it knows every volume's
        // mirror state.
        boolean assessed = !active
                || known.mirrors().stream().map(MirrorState::volume).toList().containsAll(volumes);
        if (!volumes.isEmpty() && assessed) {
            add(Area.REPLICAS, "up to date: " + String.join(", ", volumes));
        }
        List<String> standbys = subjects.stream()
                .filter(member -> !active || !member.equals(self))
                .toList();
        List<String> slots =
                group.interfaces().stream().map(FailoverInterface::slot).toList();
        add(Area.NETWORK, String.join(", ", standbys) + " can bring up " + String.join(", ", slots));
        add(Area.TOOLS, "installed on " + String.join(", ", subjects));
        add(Area.CERTIFICATES, "not about to expire on " + self);
    }

    private void onActive(GroupViews.Known known, GroupDefinition group, String self, boolean complete) {
        boolean serving =
                known.waiting().isEmpty() && known.state().openOperation().isEmpty();
        if (complete && serving && !(group.shares().isEmpty() && group.targets().isEmpty())) {
            add(Area.SHARES, "no share or LUN is offline on " + self);
        }
        List<String> others = Stream.concat(group.members().stream(), group.witnesses().stream())
                .filter(voter -> !voter.equals(self))
                .toList();
        if (serving && known.heard().containsAll(others)) {
            add(Area.QUORUM, "all other voters respond: " + String.join(", ", others));
        }
    }

    private void onStandby(GroupDefinition group, String self, String active, List<String> fenceable) {
        if (active.isEmpty() || active.equals(self)) {
            return;
        }
        add(Area.BACKUP, self + " has a valid backup of " + active);
        // The account check needs a valid backup, because it compares the local IDs with those in the backup.
        if (isClean(Area.BACKUP) && !AccountRules.named(List.of(group)).isEmpty()) {
            add(Area.ACCOUNTS, "the users and groups that shares name exist on " + self);
        }
        if (fenceable.contains(active)) {
            add(Area.FENCING, "the fence device of " + active + " responds");
        } else if (LeaseRules.binds(group)) {
            add(Area.FENCING, active + " is bound by the lease");
        }
    }

    private void add(Area area, String detail) {
        if (isClean(area)) {
            passed.add(new PassedCheck(area.label, detail));
        }
    }

    private boolean isClean(Area area) {
        return reasons.stream().noneMatch(reason -> reason.code().matches(area.codes));
    }
}
