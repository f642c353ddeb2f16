/** Stores the history, of which every member has a copy. */
@NullMarked
package sfo.agent.history;

import org.jspecify.annotations.NullMarked;
