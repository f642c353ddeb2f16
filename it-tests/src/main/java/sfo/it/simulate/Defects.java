package sfo.it.simulate;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.peer.GroupMessage.Beat;

/** The ways in which a {@link Mutation} falsifies what a member's rules see or decide. */
final class Defects {
    private Defects() {}

    static Rules seeing(UnaryOperator<Input> change) {
        return new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                return super.member(me, state, memory, now, change.apply(input));
            }
        };
    }

    /** @param change gets the state before the decision, and each of its events */
    static Rules storing(BiFunction<GroupState, GroupEvent, GroupEvent> change) {
        return new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                Decision d = super.member(me, state, memory, now, input);
                List<GroupEvent> events =
                        d.events().stream().map(e -> change.apply(state, e)).toList();
                return new Decision(d.memory(), events, d.effects());
            }
        };
    }

    static Rules emitting(UnaryOperator<MemberEffect> change) {
        return new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                Decision d = super.member(me, state, memory, now, input);
                return new Decision(
                        d.memory(), d.events(), d.effects().stream().map(change).toList());
            }
        };
    }

    static Beat copy(Beat b, List<MirrorState> mirrors, Map<String, String> heard, Optional<ReplicaRecord> replicas) {
        return new Beat(
                b.from(),
                b.group(),
                b.boot(),
                b.definitionVersion(),
                b.claim(),
                b.serving(),
                b.standingBy(),
                mirrors,
                b.connections(),
                b.mark(),
                heard,
                b.abstains(),
                b.leased(),
                b.leavesFor(),
                b.autoStopped(),
                replicas,
                b.health(),
                List.of(),
                List.of(),
                false,
                b.progress(),
                Optional.empty());
    }
}
