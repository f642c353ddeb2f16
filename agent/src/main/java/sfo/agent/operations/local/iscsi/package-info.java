/** Operations on iSCSI targets. */
@NullMarked
package sfo.agent.operations.local.iscsi;

import org.jspecify.annotations.NullMarked;
