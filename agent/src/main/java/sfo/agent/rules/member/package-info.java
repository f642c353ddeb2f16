/**
 * The decisions of a group member: from its stored state, its in-memory state and an input to the events to store and
 * the effects to perform. The entry point is {@link sfo.agent.rules.member.MemberRules}. Pure, like all rules.
 */
@NullMarked
package sfo.agent.rules.member;

import org.jspecify.annotations.NullMarked;
