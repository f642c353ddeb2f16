/**
 * What all of a member's state machines share: inputs, effects, the context of one decision and the operation in
 * progress. Knows none of the machines.
 */
@NullMarked
package sfo.agent.rules.member.core;

import org.jspecify.annotations.NullMarked;
