/** Tracks whether each peer responds, is silent or has been proved down. Depends on no other state machine. */
@NullMarked
package sfo.agent.rules.member.liveness;

import org.jspecify.annotations.NullMarked;
