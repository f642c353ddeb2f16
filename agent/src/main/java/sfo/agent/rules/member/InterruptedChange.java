package sfo.agent.rules.member;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.agent.rules.definition.UnitRules;
import sfo.agent.rules.saga.InterfaceRestart;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Plan;

/**
 * Makes the defined interfaces and units match those that are served. The saga and the definition are stored separately, so
 * they can differ after an agent stopped during a change.
 */
final class InterruptedChange {
    private InterruptedChange() {}

    static void reconcile(DecisionContext context, String sagaId, SagaState saga) {
        boolean idle = context.exists()
                && context.holds()
                && !context.state().abstains()
                && context.operation.isEmpty()
                && context.state().openOperation().isEmpty()
                && context.state().servingSaga().equals(Optional.of(sagaId));
        if (!idle || saga.ended().isEmpty() || saga.back() || saga.adjusting().isPresent()) {
            return;
        }
        List<FailoverInterface> served = context.definition().interfaces().stream()
                .map(slot -> served(slot, saga.plan()))
                .toList();
        List<String> units = UnitRules.served(
                context.definition(), saga.plan(), context.state().skipped());
        if (!served.equals(context.definition().interfaces())
                || !units.equals(context.definition().units())) {
            context.define(context.definition().withInterfaces(served).withUnits(units));
            context.act(new MemberEffect.Warn("group " + context.me.group()
                    + ": a change of a failover interface or unit was interrupted; to see the result, run: sfo group show "
                    + context.me.group()));
        }
    }

    /** A plan can have a MAC address for one failover only, and outdated NICs of other members. Neither is adopted. */
    private static FailoverInterface served(FailoverInterface defined, Plan plan) {
        return plan.steps().stream()
                .flatMap(step -> InterfaceRestart.opened(step).stream())
                .filter(slot -> slot.slot().equals(defined.slot()))
                .findFirst()
                .map(slot -> {
                    Map<String, Nic> nics = new HashMap<>(defined.nics());
                    nics.computeIfPresent(plan.appliance(), slot.nics()::getOrDefault);
                    return new FailoverInterface(
                            slot.slot(),
                            slot.addresses(),
                            defined.mac(),
                            slot.gateways(),
                            slot.routes(),
                            Map.copyOf(nics));
                })
                .orElse(defined);
    }
}
