package sfo.agent.rules.saga;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/**
 * Decides what to repair after the active appliance probes its resources. A server that has exited leaves the failover
 * IP answering without a service behind it (I6), so it is restarted. An interface that was lost with its NIC is
 * restored. Anything else is left to an operator.
 */
public final class RepairRules {
    private RepairRules() {}

    /**
     * Whether a step leaves something that has to stay as it is. A mirror's link comes and goes with its peer, and is told
     * apart; whether an interface is up its opening tells too.
     */
    public static boolean isLookedAt(Step step) {
        return !step.resource().isProof()
                && !(step.resource() instanceof Resource.MirroredVolume)
                && !(step.resource() instanceof Resource.RaisedInterface);
    }

    /**
     * The steps to apply again. One look proves little on a machine that does much else, and a server can't run on a volume
     * that is gone.
     *
     * @param missing what does not hold
     * @param before what did not hold at the look before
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
     * The servers among {@code broken}, then all steps of each broken interface. These begin with the duplicate-address
     * check, because another appliance may have taken over while the interface was gone.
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

    private static Optional<String> slot(Step step) {
        Resource resource = step.resource();
        if (resource instanceof Resource.FreeAddress r) {
            return Optional.of(r.definition().slot());
        } else if (resource instanceof Resource.ClosedInterface r) {
            return Optional.of(r.definition().slot());
        } else if (resource instanceof Resource.IsolationLease r) {
            return Optional.of(r.slot());
        } else if (resource instanceof Resource.RaisedInterface r) {
            return Optional.of(r.definition().slot());
        }
        return resource instanceof Resource.OpenInterface r
                ? Optional.of(r.definition().slot())
                : Optional.empty();
    }
}
