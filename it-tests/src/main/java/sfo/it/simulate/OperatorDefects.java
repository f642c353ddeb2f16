package sfo.it.simulate;

import java.util.Optional;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.ReasonCode;

/** The {@link Mutation}s that mislead an administrator. */
final class OperatorDefects {
    private OperatorDefects() {}

    static Rules keepingTheLeaseAfterAnOverride() {
        return Defects.storing((state, event) ->
                event instanceof GroupEvent.Leased leased && leased.claim().isNone()
                        ? new GroupEvent.Leased(leased.ordinal(), state.claim(), leased.at())
                        : event);
    }

    static Rules checkingWithoutTheVoters() {
        return new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                Decision decided = super.member(me, state, memory, now, input);
                boolean isCheck = input instanceof Input.Assessed in && in.request() instanceof OperatorRequest.Check;
                return isCheck
                        ? new Decision(
                                decided.memory(),
                                decided.events(),
                                decided.effects().stream()
                                        .map(OperatorDefects::passing)
                                        .toList())
                        : decided;
            }
        };
    }

    private static MemberEffect passing(MemberEffect effect) {
        return effect instanceof MemberEffect.Reply reply
                        && reply.answer().reasons().stream().allMatch(ReasonCode.NO_MAJORITY::isOf)
                ? new MemberEffect.Reply(
                        reply.requestId(),
                        Answer.done(reply.answer().text())
                                .besides(reply.answer().reasons()))
                : effect;
    }

    /** Hides the lease from the active appliance while it prepares a handover. */
    static Rules handingOverWithoutAMajority() {
        return new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                boolean prepares = input instanceof Input.MountsInspected && !LeaseRules.isBound(state);
                return super.member(
                        me,
                        prepares
                                ? Mutation.seeing(
                                        state,
                                        known -> known.withLease(Optional.empty()),
                                        state.autoStop(),
                                        state.replicas(),
                                        state.replicasSettled())
                                : state,
                        memory,
                        now,
                        input);
            }
        };
    }
}
