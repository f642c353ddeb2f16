/** Checks that every change acknowledged to a real client survives a power cut. */
@NullMarked
package sfo.ops.share.durability;

import org.jspecify.annotations.NullMarked;
