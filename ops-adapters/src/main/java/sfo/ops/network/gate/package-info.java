/** The address gate, which keeps the host off failover addresses, and the network checks that report on it. */
@NullMarked
package sfo.ops.network.gate;

import org.jspecify.annotations.NullMarked;
