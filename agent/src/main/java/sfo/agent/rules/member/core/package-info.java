/**
 * The types that a member's state machines share: inputs, effects, the decision context and the current operation. This
 * package does not depend on any state machine.
 */
@NullMarked
package sfo.agent.rules.member.core;

import org.jspecify.annotations.NullMarked;
