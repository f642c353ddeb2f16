/** Decides whether a failover or undo is safe, and gives the reasons if it is not. */
@NullMarked
package sfo.agent.rules.readiness;

import org.jspecify.annotations.NullMarked;
