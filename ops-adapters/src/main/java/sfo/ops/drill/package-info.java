/** Runs a drill on copies of the replicas. It uses the real adapters under a temporary group name. */
@NullMarked
package sfo.ops.drill;

import org.jspecify.annotations.NullMarked;
