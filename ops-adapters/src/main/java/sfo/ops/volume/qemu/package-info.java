/** The built-in mirror, which runs on qemu-storage-daemon. */
@NullMarked
package sfo.ops.volume.qemu;

import org.jspecify.annotations.NullMarked;
