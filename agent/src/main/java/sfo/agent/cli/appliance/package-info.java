/** The subcommands for an appliance: status, setup, tokens, certificates, plugins and alerts. */
@NullMarked
package sfo.agent.cli.appliance;

import org.jspecify.annotations.NullMarked;
