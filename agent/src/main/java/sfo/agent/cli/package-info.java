/** The subcommands of {@code sfo}. They parse arguments, ask questions and call the operations. */
@NullMarked
package sfo.agent.cli;

import org.jspecify.annotations.NullMarked;
