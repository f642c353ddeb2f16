/** Operations on config backups, and the recovery of a group from one. */
@NullMarked
package sfo.agent.operations.local.backup;

import org.jspecify.annotations.NullMarked;
