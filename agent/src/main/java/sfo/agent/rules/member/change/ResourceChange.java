package sfo.agent.rules.member.change;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.agent.rules.definition.InterfaceRules;
import sfo.agent.rules.definition.UnitRules;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.health.HealthMachine;
import sfo.agent.rules.member.serving.Sagas;
import sfo.agent.rules.saga.AdjustResult;
import sfo.agent.rules.saga.InterfaceRestart;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Plan;

/** Asks the serving saga to change the resources, and stores the new definition only if the saga succeeds (I2). */
final class ResourceChange {
    private final DecisionContext context;
    private final CurrentOperation operation;
    private final Sagas sagas;
    private final HealthMachine health;
    private final ChangeReplication replication;

    ResourceChange(DecisionContext context, Sagas sagas, HealthMachine health, ChangeReplication replication) {
        this.replication = replication;
        this.context = context;
        this.operation = context.operation();
        this.sagas = sagas;
        this.health = health;
    }

    void begin(GroupDefinition target) {
        begin(target, Optional.empty());
    }

    void begin(GroupDefinition target, Optional<List<FailoverInterface>> previous) {
        String saga = context.journal().servingSaga().orElseThrow();
        String id = context.newId();
        operation.enter(new ChangeState.Adjusting(id, target, previous), saga);
        context.tellSaga(saga, new SagaRequest.Adjust(id, sagas.planLocal(target)));
    }

    void onAdjusted(ChangeState.Adjusting state, AdjustResult result) {
        OperatorRequest.Change request =
                operation.request(OperatorRequest.Change.class).orElseThrow();
        if (!context.ownsClaim()) {
            operation.finish(Answers.activeChanged(context));
        } else if (result.applied()) {
            boolean votersAgreed = context.definition().former().isPresent()
                    || context.definition().agreed().equals(state.target().agreed());
            GroupDefinition before = context.definition();
            context.define(state.target());
            request.override()
                    .filter(why -> !votersAgreed)
                    .ifPresent(why -> context.store((n, at) -> new GroupEvent.Overridden(n, why, at)));
            if (operation.get().requestId().isEmpty()) {
                operation.clear(); // The agent has completed a change by itself, and nobody waits for an answer.
            } else {
                replication.finish(before, Answer.done(request.done()));
            }
        } else if (result.rollbackFailed() && restartsInterface(state)) {
            // The inspection restores the interface, and reconcile() then corrects the definition.
            health.inspectSoon();
            operation.finish(Answer.of(
                    ExitCode.NEEDS_ATTENTION,
                    "the change failed and clients may be unable to reach the group: " + result.error()
                            + ". The agent keeps trying to restore the previous interface. To check, run: sfo status "
                            + context.group()));
        } else {
            state.previous()
                    .ifPresent(previous -> context.define(context.definition().withInterfaces(previous)));
            if (state.target().former().isEmpty()) {
                restoreQuorumSettings();
            }
            operation.finish(failure(result));
        }
    }

    private static Answer failure(AdjustResult result) {
        return result.rollbackFailed()
                ? Answer.of(
                        ExitCode.NEEDS_ATTENTION,
                        "the change failed, and part of it may be in effect: " + result.error()
                                + ". Correct the cause, then run the command again")
                : Answer.of(
                        ExitCode.ROLLED_BACK,
                        "the change was rolled back and the group is served as before: " + result.error());
    }

    /**
     * Restores the old quorum settings. That is safe at any time, because every voter that knows both settings also
     * votes under the old ones.
     */
    void restoreQuorumSettings() {
        context.definition()
                .former()
                .ifPresent(former -> context.define(context.definition().towards(former)));
    }

    private boolean restartsInterface(ChangeState.Adjusting state) {
        return state.previous().isPresent()
                || state.target().interfaces().stream()
                        .anyMatch(slot -> InterfaceRestart.differs(
                                InterfaceRules.slot(context.definition(), slot.slot()), slot, context.self()));
    }

    /**
     * Makes the defined interfaces and units match those that are served. The saga and the definition are stored
     * separately, so they can differ after an agent stopped during a change.
     */
    void reconcile(String sagaId, SagaState saga) {
        boolean idle = context.exists()
                && context.isActive()
                && !context.journal().abstains()
                && operation.isIdle()
                && context.journal().servingSaga().equals(Optional.of(sagaId));
        if (!idle || saga.ended().isEmpty() || saga.back() || saga.adjusting().isPresent()) {
            return;
        }
        GroupDefinition group = context.definition();
        List<FailoverInterface> interfaces = group.interfaces().stream()
                .map(slot -> served(slot, saga.plan()))
                .toList();
        List<String> units =
                UnitRules.served(group, saga.plan(), context.journal().skipped());
        if (!interfaces.equals(group.interfaces()) || !units.equals(group.units())) {
            context.define(group.withInterfaces(interfaces).withUnits(units));
            context.warn("group " + context.group()
                    + ": a change of a failover interface or unit was interrupted; to see the result, run: sfo group show "
                    + context.group());
        }
    }

    /**
     * The interface as the plan serves it. Keeps the defined MAC address and the other members' NICs, because the plan
     * may have a one-time MAC address and outdated NICs.
     */
    private static FailoverInterface served(FailoverInterface defined, Plan plan) {
        return plan.steps().stream()
                .flatMap(step -> InterfaceRestart.opened(step).stream())
                .filter(slot -> slot.slot().equals(defined.slot()))
                .findFirst()
                .map(slot -> {
                    Map<String, Nic> nics = new HashMap<>(defined.nics());
                    nics.computeIfPresent(plan.appliance(), slot.nics()::getOrDefault);
                    return slot.withMac(defined.mac()).on(Map.copyOf(nics));
                })
                .orElse(defined);
    }
}
