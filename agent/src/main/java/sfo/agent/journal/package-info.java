/** Verifies and repairs the LevelDB journal before the actors open it. */
@NullMarked
package sfo.agent.journal;

import org.jspecify.annotations.NullMarked;
