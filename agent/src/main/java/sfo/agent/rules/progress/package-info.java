/** Decides which copy of a volume is ahead, and whether a copy may be served or overwritten, for every engine. */
@NullMarked
package sfo.agent.rules.progress;

import org.jspecify.annotations.NullMarked;
