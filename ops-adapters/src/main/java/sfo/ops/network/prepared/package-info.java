/** The network namespace that a standby creates for a group ahead of time. */
@NullMarked
package sfo.ops.network.prepared;

import org.jspecify.annotations.NullMarked;
