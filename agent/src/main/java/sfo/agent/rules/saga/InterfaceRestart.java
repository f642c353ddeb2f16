package sfo.agent.rules.saga;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/**
 * Extends an {@link Adjustment} for interfaces whose addresses, routes or NIC change. Such an interface closes first,
 * so that it cannot answer its own duplicate-address check, and opens last (I6). Its lease is created again, because
 * the lease is bound to the device and a new NIC means a new device (I1).
 *
 * @param close the steps whose resources are removed before any step is applied
 * @param apply replaces {@link Adjustment#apply}
 */
public record InterfaceRestart(List<Step> close, List<Step> apply) {

    public static InterfaceRestart between(Plan from, Plan to) {
        Set<String> slots = from.steps().stream()
                .flatMap(step -> opened(step).stream()
                        .filter(was -> to.step(step.id())
                                .flatMap(InterfaceRestart::opened)
                                .filter(is -> differs(was, is, to.appliance()))
                                .isPresent()))
                .map(FailoverInterface::slot)
                .collect(Collectors.toSet());
        Set<String> changed =
                Adjustment.between(from, to).apply().stream().map(Step::id).collect(Collectors.toSet());
        return new InterfaceRestart(
                from.steps().stream()
                        .filter(step -> opened(step)
                                .filter(slot -> slots.contains(slot.slot()))
                                .isPresent())
                        .toList(),
                to.steps().stream()
                        .filter(step -> changed.contains(step.id())
                                || (step.resource() instanceof Resource.IsolationLease lease
                                        && slots.contains(lease.slot())))
                        .toList());
    }

    /** Whether the interface must restart on {@code appliance}. The MAC address and other members' NICs do not count. */
    public static boolean differs(FailoverInterface was, FailoverInterface is, String appliance) {
        return !was.addresses().equals(is.addresses())
                || !was.gateways().equals(is.gateways())
                || !was.routes().equals(is.routes())
                || !Objects.equals(was.nics().get(appliance), is.nics().get(appliance));
    }

    /** The interface that the step opens, if it opens one. */
    public static Optional<FailoverInterface> opened(Step step) {
        return step.resource() instanceof Resource.OpenInterface open
                ? Optional.of(open.definition())
                : Optional.empty();
    }
}
