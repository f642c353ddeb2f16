/**
 * The entry points of {@code sfo}, and the subcommands that need the whole command tree or run without an agent. The
 * other subcommands are in subpackages by topic. Subcommands parse arguments, prompt the user and call the operations.
 */
@NullMarked
package sfo.agent.cli;

import org.jspecify.annotations.NullMarked;
