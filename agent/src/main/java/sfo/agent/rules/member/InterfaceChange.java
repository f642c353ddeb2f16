package sfo.agent.rules.member;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import sfo.agent.rules.definition.InterfaceRules;
import sfo.agent.rules.definition.UnitRules;
import sfo.agent.rules.saga.InterfaceRestart;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Answer;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Nic;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.plan.Plan;

/**
 * Gives a served group new failover addresses.
 *
 * <p>Before a failover, a standby probes the addresses in its own copy of the definition. That copy must always contain the
 * address that is served (I1). The active appliance therefore first defines the old and the new addresses together, and
 * changes its interface only after every member has stored that definition. The outcome then removes one of the two sets.
 */
final class InterfaceChange {
    private static final String STEP = "members";
    private static final String TITLE = "Store the new address on every member";

    private InterfaceChange() {}

    /** The change of an operation that has defined both sets of addresses. */
    private record Transition(List<FailoverInterface> from, GroupDefinition to)
            implements UnaryOperator<GroupDefinition> {
        @Override
        public GroupDefinition apply(GroupDefinition both) {
            return to.above(both.version());
        }
    }

    static boolean addsAddress(GroupDefinition before, GroupDefinition after) {
        return after.interfaces().stream()
                .anyMatch(slot -> !InterfaceRules.added(before, slot).isEmpty());
    }

    static void begin(DecisionContext t, OperatorRequest.Change c, GroupDefinition changed) {
        GroupDefinition before = t.definition();
        t.define(before.withInterfaces(before.interfaces().stream()
                .map(slot -> InterfaceRules.withAddresses(
                        slot,
                        Stream.concat(
                                        slot.addresses().stream(),
                                        InterfaceRules.added(before, InterfaceRules.slot(changed, slot.slot()))
                                                .stream())
                                .toList()))
                .toList()));
        OperatorRequest.Change transition =
                new OperatorRequest.Change(new Transition(before.interfaces(), changed), c.done(), c.by());
        Operation.Stage stage = new Operation.Stage.Collecting(t.definition(), Set.of());
        t.operation =
                t.operation.map(o -> new Operation(o.wish(), transition, o.began(), o.beganAt(), o.saga(), stage));
        t.show(STEP, TITLE, "running", 0, "");
        t.otherMembers().forEach(member -> DefinitionChange.tell(t, member));
    }

    /** Whether the operation in progress is an address change. */
    static boolean isRunning(DecisionContext t) {
        return transition(t).isPresent();
    }

    private static Optional<Transition> transition(DecisionContext t) {
        return t.operation.flatMap(
                o -> o.what() instanceof OperatorRequest.Change c && c.change() instanceof Transition it
                        ? Optional.of(it)
                        : Optional.empty());
    }

    static void kept(DecisionContext t, GroupMessage.DefinitionKept m) {
        if (!(t.operation.orElseThrow().stage() instanceof Operation.Stage.Collecting s)
                || m.version() != s.offered().version()
                || m.refused().isPresent()
                || !t.holds()) {
            return;
        }
        Set<String> kept = new HashSet<>(s.kept());
        kept.add(m.from());
        t.stage(new Operation.Stage.Collecting(s.offered(), Set.copyOf(kept)));
        if (kept.containsAll(t.otherMembers())) {
            t.show(STEP, TITLE, "done", t.millisSince(t.operation.orElseThrow().began()), "");
            DefinitionChange.adjust(t, transition(t).orElseThrow().apply(t.definition()));
        }
    }

    static void collecting(DecisionContext t, Operation.Stage.Collecting s) {
        List<String> missing =
                t.otherMembers().stream().filter(m -> !s.kept().contains(m)).toList();
        if (!t.holds()) {
            t.finish(DefinitionChange.heldElsewhere(t));
        } else if (MemberRules.isLate(t)) {
            withdraw(t);
            t.finish(Answer.refused(
                    "cannot change the address of group " + t.me.group() + ". No changes were made.",
                    missing.stream().map(InterfaceRules::silent).toList()));
        } else {
            missing.forEach(member -> DefinitionChange.tell(t, member));
        }
    }

    /** Removes the new addresses from the definition, if the operation in progress added any. */
    static void withdraw(DecisionContext t) {
        transition(t).ifPresent(it -> t.define(t.definition().withInterfaces(it.from())));
    }

    /**
     * The saga and the definition are stored separately, so an agent that stopped during a change may find them different.
     * The saga knows what is served, and the definition follows it.
     */
    static void follow(DecisionContext t, String id, SagaState saga) {
        boolean idle = t.exists()
                && t.holds()
                && !t.state().abstains()
                && t.operation.isEmpty()
                && t.state().openOperation().isEmpty()
                && t.state().servingSaga().equals(Optional.of(id));
        if (!idle || saga.ended().isEmpty() || saga.back() || saga.adjusting().isPresent()) {
            return;
        }
        List<FailoverInterface> served = t.definition().interfaces().stream()
                .map(slot -> served(slot, saga.plan()))
                .toList();
        List<String> units =
                UnitRules.served(t.definition(), saga.plan(), t.state().skipped());
        if (!served.equals(t.definition().interfaces())
                || !units.equals(t.definition().units())) {
            t.define(t.definition().withInterfaces(served).withUnits(units));
            t.act(new MemberEffect.Warn("group " + t.me.group()
                    + ": a change of a failover interface or unit was interrupted; to see the result, run: sfo group show "
                    + t.me.group()));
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
