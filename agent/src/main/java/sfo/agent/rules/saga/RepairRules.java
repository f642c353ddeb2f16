package sfo.agent.rules.saga;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import sfo.protocol.model.Fault;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.RaisedInterface.Fallback;
import sfo.protocol.plan.Step;

/**
 * Decides what to repair after the active appliance probes its resources. A server that has exited leaves the failover
 * IP answering without a service behind it (I6), so it is restarted. An interface that was lost with its NIC is
 * restored. {@code repair} returns the steps that repair a given fault.
 */
public final class RepairRules {
    private RepairRules() {}

    /**
     * Whether to probe a step's resource. A mirror's link depends on the peer and is monitored separately. A raised
     * interface is covered by the probe of the open interface.
     */
    public static boolean isLookedAt(Step step) {
        return !step.resource().isProof()
                && !(step.resource() instanceof Resource.MirroredVolume)
                && !(step.resource() instanceof Resource.RaisedInterface);
    }

    /**
     * The steps to apply again. A step must fail two probes in a row, because a single probe can be wrong on a busy
     * host. Nothing is repaired if an underlying resource, such as a volume, is missing.
     *
     * @param missing the steps that failed this probe
     * @param before the steps that failed the previous probe
     */
    public static List<Step> toMend(List<Step> missing, List<Step> before) {
        boolean repairable = missing.stream()
                .allMatch(step -> step.phase() == Phase.SERVERS || slot(step).isPresent());
        boolean serversFirst =
                missing.stream().anyMatch(step -> step.phase() == Phase.SERVERS && !before.contains(step));
        return repairable
                ? missing.stream()
                        .filter(before::contains)
                        .filter(step -> !serversFirst || step.phase() == Phase.SERVERS)
                        .toList()
                : List.of();
    }

    /**
     * Orders the repair: first the broken servers, then all steps of each broken interface. An interface's steps begin
     * with the duplicate-address check, because another appliance may have taken over while the interface was gone.
     */
    public static List<Step> inRepairOrder(List<Step> broken, Plan plan) {
        List<String> slots =
                broken.stream().flatMap(step -> slot(step).stream()).toList();
        return Stream.concat(
                        broken.stream().filter(step -> slot(step).isEmpty()),
                        plan.steps().stream()
                                .filter(step ->
                                        slot(step).filter(slots::contains).isPresent()))
                .toList();
    }

    /**
     * The steps of one repair.
     *
     * @param stop the steps to revert first, in order
     * @param check the mount whose file system is checked next
     * @param start the steps to apply last, in order, unless they are already in effect
     */
    public record Sequence(List<Step> stop, Optional<Step> check, List<Step> start) {}

    /** How to repair a fault without touching the mirror. The address goes down before a volume does (I6). */
    public static Sequence repair(Fault fault, int attempt, Plan served) {
        Plan plan = PlanVariants.withFallback(Planner.withoutMirrorSteps(served), Fallback.CARRIER);
        if (fault.kind() == Fault.Kind.SERVER) {
            List<Step> server = plan.step("servers." + fault.name()).stream().toList();
            return new Sequence(fault.hangs() || attempt > 1 ? server : List.of(), Optional.empty(), server);
        }
        if (fault.kind() == Fault.Kind.DAEMON) {
            return new Sequence(
                    List.of(),
                    Optional.empty(),
                    plan.step("storage.primary." + fault.name()).stream().toList());
        }
        Optional<Step> mount = plan.step("storage.mount." + fault.name());
        Set<String> affected = new HashSet<>();
        List<Step> start = new ArrayList<>();
        for (Step step : plan.steps()) {
            if (mount.equals(Optional.of(step)) || step.after().stream().anyMatch(affected::contains)) {
                affected.add(step.id());
                start.add(step);
            } else if (step.resource() instanceof Resource.FreeAddress && !start.isEmpty()) {
                start.add(step); // Check the address again, because another appliance may take over while it is down.
            }
        }
        List<Step> stop = new ArrayList<>(
                start.stream().filter(step -> !step.resource().isProof()).toList());
        Collections.reverse(stop);
        return new Sequence(List.copyOf(stop), mount, List.copyOf(start));
    }

    private static Optional<String> slot(Step step) {
        return switch (step.resource()) {
            case Resource.FreeAddress r -> Optional.of(r.definition().slot());
            case Resource.ClosedInterface r -> Optional.of(r.definition().slot());
            case Resource.IsolationLease r -> Optional.of(r.slot());
            case Resource.RaisedInterface r -> Optional.of(r.definition().slot());
            case Resource.OpenInterface r -> Optional.of(r.definition().slot());
            default -> Optional.empty();
        };
    }
}
