/** What the snapshots of every kind of volume have in common. */
@NullMarked
package sfo.ops.volume.snapshot;

import org.jspecify.annotations.NullMarked;
