package sfo.agent.rules.member;

import java.util.ArrayList;
import java.util.List;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.events.GroupEvent;

/**
 * The result of a member's input.
 *
 * @param memory the new in-memory state, whether or not the events can be stored
 * @param events to be stored atomically
 * @param effects to be performed after the events are stored
 */
public record Decision(Memory memory, List<GroupEvent> events, List<MemberEffect> effects) {
    /** The answers to give if the events cannot be stored. */
    public List<MemberEffect> repliesIfLost(String group) {
        Answer unknown = Answer.of(
                ExitCode.NEEDS_ATTENTION,
                "the journal could not be written; to check the result of the operation, run: sfo status " + group);
        List<MemberEffect> replies = new ArrayList<>();
        for (MemberEffect effect : effects) {
            if (effect instanceof MemberEffect.Reply reply) {
                replies.add(new MemberEffect.Reply(reply.requestId(), unknown));
            } else if (effect instanceof MemberEffect.SetMirroring request) {
                replies.add(new MemberEffect.Reply(request.requestId(), unknown));
            }
        }
        return replies;
    }
}
