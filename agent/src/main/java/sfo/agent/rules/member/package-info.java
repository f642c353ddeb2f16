/**
 * The decisions of a group member: from its journal, its memory and an input to the events to store and the effects to
 * perform. {@link sfo.agent.rules.member.MemberRules} routes each input to the state machines in the packages below
 * this one. Pure, like all rules.
 */
@NullMarked
package sfo.agent.rules.member;

import org.jspecify.annotations.NullMarked;
