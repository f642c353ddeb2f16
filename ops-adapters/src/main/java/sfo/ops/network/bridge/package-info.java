/** Keeps Linux bridges from flooding the frames for a failover interface. It knows namespaces only by name. */
@NullMarked
package sfo.ops.network.bridge;

import org.jspecify.annotations.NullMarked;
