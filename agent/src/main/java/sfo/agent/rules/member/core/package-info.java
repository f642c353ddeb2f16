/**
 * The types that a member's state machines share: inputs, effects, the decision context and the current operation.
 * Depends on none of the machines.
 */
@NullMarked
package sfo.agent.rules.member.core;

import org.jspecify.annotations.NullMarked;
