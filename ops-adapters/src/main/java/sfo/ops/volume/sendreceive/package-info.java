/** btrfs subvolumes and ZFS datasets that are replicated by sending snapshots. */
@NullMarked
package sfo.ops.volume.sendreceive;

import org.jspecify.annotations.NullMarked;
