/** Failovers, moves, maintenance and drills. */
@NullMarked
package sfo.agent.operations.local.failover;

import org.jspecify.annotations.NullMarked;
