/** The subcommands for a group's jobs and systemd units. */
@NullMarked
package sfo.agent.cli.service;

import org.jspecify.annotations.NullMarked;
