/** The control socket, the {@code sfo} subcommands and the rendering of their results. */
@NullMarked
package sfo.agent.control;

import org.jspecify.annotations.NullMarked;
