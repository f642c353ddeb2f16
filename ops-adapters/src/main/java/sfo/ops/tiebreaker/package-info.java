/** The connection to a pair's tie-breaker, and its credentials (ADR 0017). */
@NullMarked
package sfo.ops.tiebreaker;

import org.jspecify.annotations.NullMarked;
