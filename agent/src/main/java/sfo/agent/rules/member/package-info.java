/**
 * The decision logic of a group member. Given the member's journal, its in-memory state and an input, it returns the
 * events to store and the effects to perform. {@link sfo.agent.rules.member.MemberRules} routes each input to the state
 * machines in the subpackages. Like all rules, this code has no side effects.
 */
@NullMarked
package sfo.agent.rules.member;

import org.jspecify.annotations.NullMarked;
