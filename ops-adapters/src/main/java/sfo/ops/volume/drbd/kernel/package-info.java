/** Speaks to DRBD, device-mapper and WireGuard: their tools, files and formats. */
@NullMarked
package sfo.ops.volume.drbd.kernel;

import org.jspecify.annotations.NullMarked;
