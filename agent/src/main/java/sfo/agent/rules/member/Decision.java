package sfo.agent.rules.member;

import java.util.List;
import sfo.protocol.events.GroupEvent;

/**
 * The result of a member's input.
 *
 * @param memory the new in-memory state, whether or not the events can be stored
 * @param events to be stored atomically
 * @param acts effects to perform after the events are stored
 */
public record Decision(Memory memory, List<GroupEvent> events, List<MemberEffect> acts) {}
