/** Limits the directories of shares with btrfs subvolumes and quota groups. */
@NullMarked
package sfo.ops.volume.quota;

import org.jspecify.annotations.NullMarked;
