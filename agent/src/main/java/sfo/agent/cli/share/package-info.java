/** The subcommands for SMB and NFS shares, their users and the domain. */
@NullMarked
package sfo.agent.cli.share;

import org.jspecify.annotations.NullMarked;
