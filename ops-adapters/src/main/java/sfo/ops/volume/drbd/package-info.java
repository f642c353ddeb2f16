/** Volumes that DRBD replicates. */
@NullMarked
package sfo.ops.volume.drbd;

import org.jspecify.annotations.NullMarked;
