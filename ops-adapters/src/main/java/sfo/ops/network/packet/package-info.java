/** Addresses, frames and packets as bytes. Does no I/O. */
@NullMarked
package sfo.ops.network.packet;

import org.jspecify.annotations.NullMarked;
