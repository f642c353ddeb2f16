/** Decides which member of a pair goes on when they lose each other (ADR 0017). */
@NullMarked
package sfo.agent.rules.member.tiebreaker;

import org.jspecify.annotations.NullMarked;
