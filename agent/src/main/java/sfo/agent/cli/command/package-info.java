/** The base classes, session and console that all subcommands share. Depends on no subcommand. */
@NullMarked
package sfo.agent.cli.command;

import org.jspecify.annotations.NullMarked;
