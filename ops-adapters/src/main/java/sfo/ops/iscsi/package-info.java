/**
 * Runs and reconfigures a group's iSCSI server in its network namespace, and probes each LUN with a built-in initiator.
 * Depends on the adapter interfaces and the server and network packages, but not on the agent.
 */
@NullMarked
package sfo.ops.iscsi;

import org.jspecify.annotations.NullMarked;
