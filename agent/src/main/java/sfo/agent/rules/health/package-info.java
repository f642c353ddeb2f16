/** Decides how to respond to a fault that a health probe has found. */
@NullMarked
package sfo.agent.rules.health;

import org.jspecify.annotations.NullMarked;
