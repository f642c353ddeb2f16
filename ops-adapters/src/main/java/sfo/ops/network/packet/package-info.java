/** Addresses, frames and packets as bytes, and the C functions that send them. */
@NullMarked
package sfo.ops.network.packet;

import org.jspecify.annotations.NullMarked;
