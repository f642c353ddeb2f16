/** The subcommands for a group's auto-services and systemd units. */
@NullMarked
package sfo.agent.cli.service;

import org.jspecify.annotations.NullMarked;
