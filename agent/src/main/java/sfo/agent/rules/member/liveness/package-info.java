/** Tracks whether each peer responds, is silent or has been proved down. Knows no other machine. */
@NullMarked
package sfo.agent.rules.member.liveness;

import org.jspecify.annotations.NullMarked;
