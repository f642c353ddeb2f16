/** Tests a pair's tie-breaker, and keeps each member connected to it. The decisions are in {@code rules}. */
@NullMarked
package sfo.agent.tiebreaker;

import org.jspecify.annotations.NullMarked;
