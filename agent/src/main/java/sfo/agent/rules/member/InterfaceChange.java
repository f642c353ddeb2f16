package sfo.agent.rules.member;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import sfo.agent.rules.definition.InterfaceRules;
import sfo.protocol.control.Answer;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.peer.GroupMessage;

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
}
