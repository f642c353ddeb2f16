/** Decides which alerts hold, and when to notify of them. */
@NullMarked
package sfo.agent.rules.alert;

import org.jspecify.annotations.NullMarked;
