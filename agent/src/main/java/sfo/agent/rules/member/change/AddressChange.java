package sfo.agent.rules.member.change;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import sfo.agent.rules.definition.InterfaceRules;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.election.Voters;
import sfo.protocol.control.Answer;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.peer.GroupMessage;

/**
 * Gives a served group new failover addresses.
 *
 * <p>Before a failover, a standby probes the addresses in its own copy of the definition. That copy must always contain
 * the address that is served (I1). The active appliance therefore first defines the old and the new addresses together,
 * and changes its interface only after every member has stored that definition. Finally it removes the old addresses
 * from the definition, or the new addresses if the change failed.
 */
final class AddressChange {
    private static final String STEP = "members";
    private static final String TITLE = "Store the new address on every member";

    private final DecisionContext context;
    private final CurrentOperation operation;
    private final ResourceChange resources;

    AddressChange(DecisionContext context, ResourceChange resources) {
        this.context = context;
        this.operation = context.operation();
        this.resources = resources;
    }

    boolean addsAddress(GroupDefinition target) {
        return target.interfaces().stream()
                .anyMatch(slot ->
                        !InterfaceRules.added(context.definition(), slot).isEmpty());
    }

    void begin(GroupDefinition target) {
        GroupDefinition before = context.definition();
        context.define(before.withInterfaces(before.interfaces().stream()
                .map(slot -> InterfaceRules.withAddresses(
                        slot,
                        Stream.concat(
                                        slot.addresses().stream(),
                                        InterfaceRules.added(before, InterfaceRules.slot(target, slot.slot())).stream())
                                .toList()))
                .toList()));
        operation.enter(
                new ChangeState.Distributing(context.journal().version(), Set.of(), before.interfaces(), target));
        operation.showRunning(STEP, TITLE, "");
        context.otherMembers().forEach(context::sendDefinition);
    }

    void onStored(ChangeState.Distributing state, GroupMessage.DefinitionKept answer) {
        if (answer.version() != state.version() || answer.refused().isPresent() || !context.isActive()) {
            return;
        }
        Set<String> storedBy = Voters.with(state.storedBy(), answer.from());
        operation.enter(new ChangeState.Distributing(state.version(), storedBy, state.previous(), state.target()));
        if (storedBy.containsAll(context.otherMembers())) {
            operation.showEnded(STEP, TITLE, true, operation.elapsedMillis(), "");
            resources.begin(state.target().above(context.journal().version()), Optional.of(state.previous()));
        }
    }

    void poll(ChangeState.Distributing state) {
        List<String> missing = context.otherMembers().stream()
                .filter(member -> !state.storedBy().contains(member))
                .toList();
        if (!context.isActive()) {
            operation.finish(Answers.activeChanged(context));
        } else if (operation.hasWaited(CurrentOperation.PEER_TIMEOUT)) {
            context.define(context.definition().withInterfaces(state.previous()));
            operation.finish(Answer.refused(
                    "cannot change the address of group " + context.group() + ". No changes were made.",
                    missing.stream().map(InterfaceRules::silent).toList()));
        } else {
            missing.forEach(context::sendDefinition);
        }
    }
}
