/** Operations on volumes and their replicas, and the growth of volumes and LUNs. */
@NullMarked
package sfo.agent.operations.local.volume;

import org.jspecify.annotations.NullMarked;
