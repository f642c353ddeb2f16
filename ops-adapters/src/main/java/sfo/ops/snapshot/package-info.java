/**
 * Lists, mounts and restores the snapshots of volumes. A restore keeps its log on the volume, so that it can continue
 * after a failover.
 */
@NullMarked
package sfo.ops.snapshot;

import org.jspecify.annotations.NullMarked;
