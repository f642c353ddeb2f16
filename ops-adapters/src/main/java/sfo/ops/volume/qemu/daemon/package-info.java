/** Speaks to a volume's qemu-storage-daemon processes: their arguments, QMP commands, TLS keys and features. */
@NullMarked
package sfo.ops.volume.qemu.daemon;

import org.jspecify.annotations.NullMarked;
