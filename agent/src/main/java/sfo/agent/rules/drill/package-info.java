/** Decides whether a drill can run, what it runs and when one is due. */
@NullMarked
package sfo.agent.rules.drill;

import org.jspecify.annotations.NullMarked;
