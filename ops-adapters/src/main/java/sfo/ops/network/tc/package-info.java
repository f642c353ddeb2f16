/** Pauses a failover interface with a queueing discipline. */
@NullMarked
package sfo.ops.network.tc;

import org.jspecify.annotations.NullMarked;
