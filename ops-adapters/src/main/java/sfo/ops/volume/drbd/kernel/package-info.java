/** Reads what DRBD's kernel module writes: its status, its log and its metadata. */
@NullMarked
package sfo.ops.volume.drbd.kernel;

import org.jspecify.annotations.NullMarked;
