/** Turns what the members have recorded into the history that an administrator reads. */
@NullMarked
package sfo.agent.rules.history;

import org.jspecify.annotations.NullMarked;
