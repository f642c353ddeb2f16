/** Mounts the point-in-time views that syncs read, and restores volumes from their copies. */
@NullMarked
package sfo.ops.offsite;

import org.jspecify.annotations.NullMarked;
