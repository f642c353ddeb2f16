package sfo.agent.rules.member.change;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.agent.rules.backup.JsonDiff;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.protocol.control.Answer;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.json.Json;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.peer.GroupMessage;

/**
 * Reports a change of the definition as done once every member has stored it. If a member is silent, the answer carries
 * a warning instead, and the change is followed in the journal until that member has it or it is overruled.
 */
public final class ChangeReplication {
    private final DecisionContext context;
    private final CurrentOperation operation;
    private final LivenessMachine liveness;

    public ChangeReplication(DecisionContext context, LivenessMachine liveness) {
        this.context = context;
        this.operation = context.operation();
        this.liveness = liveness;
    }

    // --- Handlers for the Replicating state

    /** Ends the operation that has just stored its change of {@code before}. */
    void finish(GroupDefinition before, Answer answer) {
        GroupDefinition original = before.former().map(before::on).orElse(before);
        var state = new ChangeState.Replicating(original, context.journal().version(), context.otherMembers(), answer);
        operation.enterAndWait(state);
        poll(state);
    }

    void poll(ChangeState.Replicating state) {
        if (context.journal().version() != state.version() || context.standing() == Standing.SUPERSEDED) {
            operation.finish(Answers.activeChanged(context));
        } else if (!endIfDue(state)) {
            state.missing().forEach(context::sendDefinition);
        }
    }

    private boolean endIfDue(ChangeState.Replicating state) {
        // A new member sends no heartbeats until it has the definition.
        boolean expected = state.missing().stream()
                .anyMatch(member -> liveness.heartbeat(member).isPresent()
                        || !state.before().hasVoter(member));
        if (expected && !operation.hasWaited(CurrentOperation.PEER_TIMEOUT)) {
            return false;
        }
        if (state.missing().isEmpty()) {
            unreplicated().ifPresent(any -> follow(List.of(), List.of()));
            operation.finish(state.answer());
            return true;
        }
        List<String> earlier =
                unreplicated().map(GroupEvent.Unreplicated::settings).orElse(List.of());
        follow(union(earlier, differences(state.before(), context.definition())), state.missing());
        operation.finish(state.answer().besides(List.of(notReplicated(state.missing()))));
        return true;
    }

    /** For the group's destruction, which heartbeats spread and nobody confirms. */
    Answer warnOfSilentMembers(Answer answer) {
        List<String> silent = context.otherMembers().stream()
                .filter(member -> liveness.heartbeat(member).isEmpty())
                .toList();
        return silent.isEmpty() ? answer : answer.besides(List.of(notReplicated(silent)));
    }

    private Reason notReplicated(List<String> missing) {
        String names = String.join(", ", missing);
        String holders = missing.size() == context.otherMembers().size()
                ? "only " + context.self() + " has this change"
                : "not every member has this change";
        return ReasonCode.CHANGE_NOT_REPLICATED.warns(
                holders + ", and a failover to " + String.join(" or ", missing) + " could lose it",
                "start the agent on " + names + ", which then fetches the change; to check, run: sfo members");
    }

    // --- The members' answers

    void onStored(GroupMessage.DefinitionKept answer) {
        Optional<ChangeState.Replicating> waiting = operation.stage(ChangeState.Replicating.class);
        Optional<GroupEvent.Unreplicated> followed =
                unreplicated().filter(it -> it.members().contains(answer.from()));
        if (answer.version() != context.journal().version()
                || (waiting.isEmpty() && followed.isEmpty())
                || !context.now().storable()) {
            return;
        }
        if (answer.refused().isPresent()) {
            renumber(waiting);
            return;
        }
        followed.ifPresent(it -> follow(
                it.settings(),
                without(context.otherMembers(), answer.from()).stream()
                        .filter(it.members()::contains)
                        .toList()));
        waiting.filter(state -> state.version() == answer.version()).ifPresent(state -> {
            var next = new ChangeState.Replicating(
                    state.before(), state.version(), without(state.missing(), answer.from()), state.answer());
            operation.enter(next);
            endIfDue(next);
        });
    }

    /**
     * Raises the version, because a member has another definition with the same number. That happens if this
     * appliance's journal has gone back in time. Every member must then store the new version.
     */
    private void renumber(Optional<ChangeState.Replicating> waiting) {
        if (context.isActive()
                && context.journal().conflict().isEmpty()
                && (waiting.isPresent() || operation.isIdle())) {
            context.define(context.definition().above(context.journal().version()));
            waiting.ifPresent(state -> operation.enter(new ChangeState.Replicating(
                    state.before(), context.journal().version(), context.otherMembers(), state.answer())));
        }
    }

    /** Asks a returned member to confirm the contents, which the version in its heartbeat does not prove. */
    void onHeartbeat(GroupMessage.Beat beat) {
        if (beat.definitionVersion() == context.journal().version()
                && unreplicated()
                        .filter(it -> it.members().contains(beat.from()))
                        .isPresent()) {
            context.sendDefinition(beat.from());
        }
    }

    // --- Overruled changes

    /** Call before a definition from another appliance replaces the one that is stored here. */
    void onReplacing(GroupDefinition other) {
        unreplicated().ifPresent(changes -> {
            List<String> replaced = differences(context.definition(), other);
            List<String> lost = changes.settings().stream()
                    .filter(setting -> replaced.stream().anyMatch(it -> contains(it, setting) || contains(setting, it)))
                    .toList();
            follow(List.of(), List.of());
            if (!lost.isEmpty()) {
                List<String> all = union(context.journal().overruled(), lost);
                context.store((n, at) -> new GroupEvent.Overruled(n, all, at));
                context.warn("group " + context.group() + ": "
                        + overruled(context.group(), context.self(), lost).text());
            }
        });
    }

    public static Reason overruled(String group, String self, List<String> settings) {
        return ReasonCode.CHANGE_OVERRULED.warns(
                "changes made on " + self + " were overruled by a member that had not received them: "
                        + String.join(", ", settings),
                "repeat them if they are still needed; then, on " + self + ", run: sfo resolve " + group);
    }

    /** The paths of the parts that differ, such as {@code shares[docs].readOnly}. */
    static List<String> differences(GroupDefinition one, GroupDefinition other) {
        return without(JsonDiff.paths(Json.MAPPER.valueToTree(one), Json.MAPPER.valueToTree(other)), "version");
    }

    private static boolean contains(String path, String part) {
        return part.equals(path) || part.startsWith(path + ".") || part.startsWith(path + "[");
    }

    private Optional<GroupEvent.Unreplicated> unreplicated() {
        return context.journal().unreplicated();
    }

    private void follow(List<String> settings, List<String> members) {
        if (unreplicated()
                .filter(it -> it.settings().equals(settings) && it.members().equals(members))
                .isEmpty()) {
            context.store((n, at) -> new GroupEvent.Unreplicated(n, settings, members, at));
        }
    }

    private static List<String> union(List<String> one, List<String> other) {
        return Stream.concat(one.stream(), other.stream()).distinct().toList();
    }

    private static List<String> without(List<String> all, String one) {
        return all.stream().filter(each -> !each.equals(one)).toList();
    }
}
