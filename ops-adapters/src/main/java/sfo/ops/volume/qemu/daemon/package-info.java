/** One qemu-storage-daemon process: its QMP connection, TLS keys and features. Knows nothing of volumes. */
@NullMarked
package sfo.ops.volume.qemu.daemon;

import org.jspecify.annotations.NullMarked;
