package sfo.agent.rules.saga;

import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.RaisedInterface.Fallback;
import sfo.protocol.plan.Step;

/** Changes to a plan that depend on why it runs. */
public final class PlanVariants {
    private PlanVariants() {}

    /** Adapts the plan so that the group is served even if its gateway does not respond. */
    public static Plan withFallback(Plan plan, Fallback fallback) {
        return changed(
                plan,
                resource -> resource instanceof Resource.RaisedInterface link
                        ? new Resource.RaisedInterface(
                                link.group(), link.definition(), link.appliance(), Optional.of(fallback))
                        : resource);
    }

    /** The plan for an operator who accepts the loss of writes. */
    public static Plan acceptingLoss(Plan plan) {
        return changed(
                discardingDamagedLogs(plan),
                resource ->
                        resource instanceof Resource.PrimaryVolume primary ? primary.withLossAccepted(true) : resource);
    }

    /** The plan whose file system checks may discard a log that cannot be replayed. */
    public static Plan discardingDamagedLogs(Plan plan) {
        return changed(
                plan,
                resource -> resource instanceof Resource.CheckedFileSystem check
                        ? new Resource.CheckedFileSystem(check.group(), check.volume(), true)
                        : resource);
    }

    /** Adapts the plan to reset these client connections when the failover interfaces come up. */
    public static Plan resetting(Plan plan, List<String> connections) {
        return changed(
                plan,
                resource -> resource instanceof Resource.OpenInterface open
                        ? new Resource.OpenInterface(open.group(), open.definition(), open.appliance(), connections)
                        : resource);
    }

    static Plan changed(Plan plan, UnaryOperator<Resource> change) {
        return plan.with(plan.steps().stream().map(step -> step.with(change.apply(step.resource()))));
    }

    /** The plan that checks and repairs the file systems of these volumes before it mounts them. */
    public static Plan checking(Plan plan, List<String> volumes) {
        return plan.with(plan.steps().stream().flatMap(step -> {
            if (!(step.resource() instanceof Resource.MountedVolume mount)
                    || !volumes.contains(mount.volume().name())
                    || mount.volume().bySnapshots()) {
                return Stream.of(step);
            }
            Step check = Planner.check(mount.group(), mount.volume(), step.after());
            boolean alreadyChecked = step.after().contains(check.id());
            return alreadyChecked ? Stream.of(step) : Stream.of(check, step.withAfter(List.of(check.id())));
        }));
    }
}
