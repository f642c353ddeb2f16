/** Creates, snapshots and deletes the subvolumes of a mounted btrfs. */
@NullMarked
package sfo.ops.volume.btrfs;

import org.jspecify.annotations.NullMarked;
