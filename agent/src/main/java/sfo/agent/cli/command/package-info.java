/** What all subcommands share: their base classes, the session and the console. Knows no subcommand. */
@NullMarked
package sfo.agent.cli.command;

import org.jspecify.annotations.NullMarked;
