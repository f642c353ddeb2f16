/** Operations on SMB and NFS shares and their users. */
@NullMarked
package sfo.agent.operations.local.share;

import org.jspecify.annotations.NullMarked;
