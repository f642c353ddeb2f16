/** Mounts the point-in-time views that syncs read. */
@NullMarked
package sfo.ops.offsite.view;

import org.jspecify.annotations.NullMarked;
