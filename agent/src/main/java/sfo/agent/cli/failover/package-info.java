/** The subcommands that check, rehearse, run and undo a failover or a move, and show their history. */
@NullMarked
package sfo.agent.cli.failover;

import org.jspecify.annotations.NullMarked;
