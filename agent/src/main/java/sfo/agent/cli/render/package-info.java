/** Turns answers and views into text for a terminal. */
@NullMarked
package sfo.agent.cli.render;

import org.jspecify.annotations.NullMarked;
