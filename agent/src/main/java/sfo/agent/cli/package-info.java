/**
 * The entry points of {@code sfo}, and the subcommands that need the whole command tree or no agent. The others are in
 * one package per noun. Subcommands parse arguments, ask questions and call the operations.
 */
@NullMarked
package sfo.agent.cli;

import org.jspecify.annotations.NullMarked;
