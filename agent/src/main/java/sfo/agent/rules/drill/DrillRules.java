package sfo.agent.rules.drill;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import sfo.agent.rules.definition.Timetable;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.saga.Planner;
import sfo.protocol.control.Drill;
import sfo.protocol.model.Claim;
import sfo.protocol.model.DrillSchedule;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/** Decides whether a drill can run, what it runs and when one is due. */
public final class DrillRules {

    private DrillRules() {}

    /** Why no appliance can run a drill of the group. */
    public static List<Reason> unsupported(GroupDefinition group) {
        if (group.volumes().isEmpty()) {
            return List.of(impossible("group " + group.name() + " has no volumes", group));
        }
        return group.volumes().stream()
                .flatMap(volume ->
                        withoutCopy(volume)
                                .map(why -> impossible("volume " + volume.name() + " " + why, group))
                                .stream())
                .toList();
    }

    private static Optional<String> withoutCopy(Volume volume) {
        if (!volume.hasManagedMirror()) {
            return Optional.of(
                    "uses neither the built-in mirror nor --engine drbd, and no other back end can take a writable point-in-time copy");
        }
        if (volume.hasPool()) {
            return Optional.of("is a ZFS pool, and an imported copy would keep a failover from importing the pool");
        }
        return volume.mirrorsAsynchronously()
                ? Optional.of("is mirrored asynchronously, so a copy of its replica is not crash-consistent")
                : Optional.empty();
    }

    private static Reason impossible(String text, GroupDefinition group) {
        return ReasonCode.DRILL_IMPOSSIBLE.blocks(
                text, "to test with a short pause for clients, run: sfo move " + group.name());
    }

    /** Why this appliance cannot run a drill now. */
    public static List<Reason> against(GroupViews.Known known, String self) {
        GroupDefinition group = known.state().definition().orElseThrow();
        List<Reason> never = unsupported(group);
        if (!never.isEmpty()) {
            return never;
        }
        Optional<String> standby = group.standbyOf(known.state().claim().appliance());
        if (!isStandby(known.state(), self)) {
            return List.of(ReasonCode.DRILL_IMPOSSIBLE.blocks(
                    "a drill runs on the standby, which " + self + " is not",
                    standby.map(it -> "on " + it + ", run: sfo drill ").orElse("run: sfo status ") + group.name()));
        }
        boolean current = group.volumes().stream()
                .allMatch(volume -> known.mirrors().stream()
                        .anyMatch(state ->
                                state.volume().equals(volume.name()) && state.sync() == MirrorState.Sync.REPLICATING));
        return current && known.state().openOperation().isEmpty()
                ? List.of()
                : List.of(ReasonCode.DRILL_IMPOSSIBLE.blocks(
                        "the replicas on " + self + " are not up to date, or an operation is in progress",
                        "run: sfo status " + group.name()));
    }

    public static boolean isStandby(GroupState state, String self) {
        return state.definition()
                .flatMap(group -> group.standbyOf(state.claim().appliance()))
                .equals(Optional.of(self));
    }

    /**
     * The failover's plan without the steps that promote a replica or touch the network. The plan uses {@code name}
     * instead of the real group name, so that its namespace, mounts and servers cannot collide with those of a
     * failover.
     */
    public static Plan plan(
            GroupDefinition group, String name, String self, Claim claim, UnaryOperator<String> mountPoints) {
        // Omit the kernel's servers, because a host has only one instance of each. Omit the domain, because a drill
        // cannot reach the domain controller.
        GroupDefinition isolated = new GroupDefinition(
                        name,
                        group.version(),
                        group.home(),
                        group.members(),
                        group.interfaces(),
                        group.volumes(),
                        SmbModules.withPreviousVersions(group, group.shares()).stream()
                                .filter(share -> share.protocol() == Share.Protocol.SMB
                                        || !group.byKernel().contains(KernelServer.NFS))
                                .toList())
                .withTargets(group.byKernel().contains(KernelServer.ISCSI) ? List.of() : group.targets());
        Map<String, String> mounts =
                group.volumes().stream().map(Volume::name).collect(Collectors.toMap(volume -> volume, mountPoints));
        Plan failover = Planner.plan(new Planner.Input(
                isolated, self, claim.appliance(), claim, mounts, List.of(), List.of(), Optional.empty()));
        return new Plan(
                name,
                self,
                failover.from(),
                failover.steps().stream().filter(DrillRules::isIsolated).toList());
    }

    private static boolean isIsolated(Step step) {
        return step.resource() instanceof Resource.MountedVolume
                || step.resource() instanceof Resource.GroupHost
                || step.phase() == Phase.SERVERS
                || step.phase() == Phase.VERIFY;
    }

    /** Lists the requirements of a failover that a drill cannot test. */
    public static List<String> untested(GroupDefinition group) {
        List<String> untested = new ArrayList<>(List.of(
                "the failover interfaces, the gateways, fencing and the votes; to inspect these, run: sfo check "
                        + group.name(),
                "the promotion of the replicas, and the content of files"));
        if (group.shares().stream().anyMatch(share -> share.protocol() == Share.Protocol.SMB && !share.guest())) {
            untested.add("the users' real SMB passwords");
        }
        group.domain().ifPresent(domain -> untested.add("membership in the domain " + domain.realm()));
        group.byKernel().forEach(server -> untested.add("the kernel's " + server.word() + " server"));
        group.units().forEach(unit -> untested.add("unit " + unit));
        if (!group.services().isEmpty()) {
            untested.add("jobs");
        }
        if (group.volumes().size() > 1) {
            untested.add("data that spans volumes: their copies are taken a moment apart");
        }
        return untested;
    }

    public static boolean isDue(DrillSchedule schedule, Optional<Drill> last, Instant now) {
        return Timetable.due(schedule.schedule(), schedule.zone(), schedule.since(), last.map(Drill::started), now)
                .filter(due -> !due.isAfter(now))
                .isPresent();
    }

    /** The findings of a standby, given its last drill. */
    public static List<Reason> findings(GroupDefinition group, Optional<Drill> last) {
        List<Reason> found = new ArrayList<>();
        last.filter(drill -> drill.outcome() == Drill.Outcome.FAILED)
                .ifPresent(drill -> found.add(ReasonCode.DRILL_FAILED.warns(
                        "the drill on " + drill.appliance() + " at "
                                + drill.started().truncatedTo(ChronoUnit.SECONDS) + " failed: "
                                + drill.failures().stream()
                                        .map(check -> check.title() + ": " + check.detail())
                                        .findFirst()
                                        .orElse(""),
                        "after fixing the cause, on " + drill.appliance() + ", run: sfo drill " + group.name())));
        if (group.drills().isPresent()) {
            unsupported(group)
                    .forEach(reason -> found.add(ReasonCode.DRILL_FAILED.warns(
                            "scheduled drills cannot run: " + reason.text(),
                            "on the active appliance, run: sfo group set " + group.name() + " --drill off")));
        }
        return found;
    }
}
